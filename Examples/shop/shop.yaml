# No field holds the stock: of two nodes that lower a counter at once, one would lose. The stock is what was delivered
# less what was sold, and each delivery and each order is a record of its own.
collections:
  products:
    fields:
      name:  {type: string, required: true, max_length: 40}
      price: {type: integer, required: true, minimum: 0}      # in cents
  deliveries:
    fields:
      product:  {type: string, required: true}
      quantity: {type: integer, required: true, minimum: 1}
  orders:
    fields:
      till:   {type: string, required: true}
      # Such as {"tea": 2}. The items are in the order's own record, so no node ever has half an order.
      items:  {type: json, required: true}
      total:  {type: integer, required: true, minimum: 0}     # in cents, at the prices of the sale
      status: {type: string, enum: [open, served], default: open}
    indexes: [[status]]
