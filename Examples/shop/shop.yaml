collections:
  products:
    fields:
      name:  {type: string, required: true, max_length: 40}
      price: {type: integer, required: true, minimum: 0}      # in cents
      # The sales of all nodes add up. Each node judges the minimum by the sales that it knows.
      stock: {type: counter, minimum: 0}
    # Keeps old versions, and lists a price that has lost to another as a conflict.
    history: 7d
  orders:
    fields:
      till:   {type: string, required: true}
      # Such as {"tea": 2}. The items are in the order's own record, so no node ever has half an order.
      items:  {type: json, required: true}
      total:  {type: integer, required: true, minimum: 0}     # in cents, at the prices of the sale
      status: {type: string, enum: [open, served], default: open}
    indexes: [[status]]
