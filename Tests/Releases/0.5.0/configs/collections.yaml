# The collections of the local clusters. After a change, send the nodes SIGHUP. docs/collections.md has all types and rules.

collections:
  products:
    fields:
      name: {type: string, required: true}
      price: {type: integer, minimum: 0}
      status: {type: string, enum: [draft, live], default: live}
      stock: {type: counter, minimum: 0}
      tags: set
    indexes: [[status, price]]
    history: 7d
