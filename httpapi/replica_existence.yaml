paths:
  /replicas/exists:
    post:
      tags: [replicas]
      summary: Check whether DIDs exist, and where their available replicas are.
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
          description: One JSON value a line.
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
        details: {type: [string, number, boolean, object, array, 'null'], description: Whether files come with their replicas in all states.}
    Existence:
      type: object
      required: [scope, name, exists]
      properties:
        scope: {type: string}
        name: {type: string}
        exists: {type: boolean}
        type: {type: string, description: There for a DID that exists.}
        rses:
          type: array
          items: {type: string}
          description: 'There for a file: the RSEs with an available replica, within the expression.'
        replicas:
          type: array
          description: There for a file if the query asks for details.
          items:
            type: object
            required: [rse, state, path, good, borrowed, returns, locked, tombstone]
            properties:
              rse: {type: string}
              state: {type: string}
              path: {type: string, description: The part of the PFN behind the prefix of a protocol.}
              good: {type: boolean, description: Whether the deletion of another replica may rely on this one.}
              borrowed: {type: boolean, description: Whether its rules only borrow the replica. It gets the tombstone in returns when the last of them ends.}
              returns: {type: [string, 'null'], description: The tombstone that a borrowed replica gets back. With null it stays.}
              locked: {type: boolean}
              tombstone: {type: [string, 'null'], description: From when the replica may be deleted. The beginning of 1970 means at once.}
      additionalProperties: false
