collections:
  products:
    fields:
      name:  {type: string, required: true, max_length: 40}
      price: {type: integer, required: true, minimum: 0}      # in cents
      # The sales of all nodes add up. Each node judges the minimum by the sales that it knows.
      stock: {type: counter, minimum: 0}
    # Keeps old versions, and lists a price that has lost to another as a conflict.
    history: 7d
    access: {read: [public], write: [staff]}

  # What customers ask for. They write nothing else, so they cannot choose a price or change the stock.
  orders:
    fields:
      customer: string
      product:  {type: string, required: true, max_length: 200}
    owner: customer
    access: {read: [owner, staff], write: [owner]}

  # What the staff has sold, at a till or for an order. The sale for an order has the order's id.
  sales:
    fields:
      customer: string
      till:     {type: string, required: true}
      # Such as {"tea": 2}. The items are in the sale's own record, so no node ever has half a sale.
      items:    {type: json, required: true}
      total:    {type: integer, required: true, minimum: 0}   # in cents, at the prices of the sale
      status:   {type: string, enum: [open, served], default: open}
    owner: customer
    access: {read: [owner, staff], write: [staff]}
