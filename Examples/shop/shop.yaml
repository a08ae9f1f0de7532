collections:
  products:
    fields:
      name:  {type: string, required: true, max_length: 40}
      price: {type: integer, required: true, minimum: 0}      # in cents
      # The sales of all nodes add up. Each node judges the minimum by the sales that it knows.
      stock: {type: counter, minimum: 0}
    # Keeps old versions.
    history: 7d
    access: {read: [public], write: [staff]}

  orders:
    fields:
      customer: string
      product:  {type: string, references: products, max_length: 200}
      to_go:    {type: boolean, default: false}
      total:    {type: integer, minimum: 0, write: [staff]}   # in cents, once the kitchen has accepted the order
      paid:     {type: boolean, default: false, write: [staff]}
    owner: customer
    ttl: 30d
    access: {read: [owner, staff], create: [owner], update: [owner, staff], delete: [staff]}
    limits: {records: 500, record_size: 1KiB, writes: 30/m}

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

  # The shopping list of a household. The login service says who lives there.
  wishes:
    fields:
      household: string
      author:    string
      text:      {type: string, required: true, min_length: 1, max_length: 80}
    owner: author
    team: {field: household, claim: household}
    access: {read: [team], write: [team]}
    limits: {records: 100, record_size: 1KiB, writes: 60/m}

  ratings:
    fields:
      customer: string
      product:  {type: string, references: products, max_length: 200}
      stars:    {type: integer, required: true, minimum: 1, maximum: 5}
    owner: customer
    key: [customer, product]
    access: {read: [owner, staff], write: [owner]}
    limits: {records: 200, record_size: 1KiB, writes: 30/m}

  # The contact form needs no login. A visitor cannot read, change or delete a message.
  messages:
    fields:
      email:  {type: string, required: true, format: email, max_length: 200}
      text:   {type: string, required: true, min_length: 1, max_length: 1000}
    ttl: 30d
    access: {read: [staff], create: [public], update: [staff], delete: [staff]}
    limits: {record_size: 8KiB, writes: 5/h}

views:
  # Everyone may see a product's stars, but not who gave them.
  scores:
    sql: SELECT p.id, avg(r.stars) AS stars, count(*) AS votes
         FROM products p JOIN ratings r ON r.product = p.id GROUP BY p.id
    access: {read: [public]}
