# The collections of the local clusters. docs/collections.md has all types and rules.
# `make run` reads its own copy, run/collections.yaml. After a change there: kill -HUP $(cat run/*.pid)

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
