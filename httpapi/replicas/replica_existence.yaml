paths:
  /replicas/exists:
    post:
      tags: [replicas]
      summary: Check whether DIDs exist, and where their available replicas are.
      description: >-
        The response has one line per DID, in request order. `rse_expression` restricts the RSEs.
        A node that falls back responds with 503 if it does not know one of the DIDs.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ExistsQuery'}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Existence'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
components:
  schemas:
    ExistsQuery:
      type: object
      required: [dids]
      properties:
        dids: {type: array, items: {$ref: '#/components/schemas/DIDName'}}
        rse_expression: {type: [string, 'null']}
        details: {type: [boolean, 'null'], description: Whether to list each file's replicas in all states.}
    Existence:
      type: object
      required: [scope, name, exists]
      properties:
        scope: {type: string}
        name: {type: string}
        exists: {type: boolean}
        type: {type: string, description: Present if the DID exists.}
        rses:
          type: array
          items: {type: string}
          description: 'The RSEs that have an available replica and match `rse_expression`. Present only for files.'
        outlives_rules:
          type: boolean
          description: Present if the request sets `details`, and movers keep the file's last good copy although no rule locks it.
        replicas:
          type: array
          description: Present for a file if the request sets `details`.
          items:
            type: object
            required: [rse, state, path, good, borrowed, returns, locked, tombstone]
            properties:
              rse: {type: string}
              state: {type: string}
              path: {type: string, description: The part of the PFN after the protocol's prefix.}
              good: {type: boolean, description: Whether the deletion of another replica may rely on this one.}
              borrowed: {type: boolean, description: Whether rules only borrow the replica. Its tombstone is reset to `returns` when the last of these rules is removed.}
              returns: {type: [string, 'null'], description: The tombstone to restore on a borrowed replica. Null means that the replica is kept.}
              locked: {type: boolean}
              copied: {type: boolean, description: Present if a transfer or an upload has added the replica to an existing file.}
              tombstone: {type: [string, 'null'], description: The earliest time at which the replica may be deleted. The beginning of 1970 means at once.}
      additionalProperties: false
