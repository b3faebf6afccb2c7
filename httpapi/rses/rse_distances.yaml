paths:
  /rses/{rse}/distances/{destination}:
    get:
      tags: [rses]
      summary: Get the distance from one RSE to another, as a list with one item or none.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: destination, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content:
            application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Distance'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [rses]
      summary: Add a distance between two RSEs.
      description: >-
        With `bidirectional`, the change also applies to the opposite direction.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: destination, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewDistance'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    put:
      tags: [rses]
      summary: Change a distance between two RSEs.
      description: >-
        With `bidirectional`, the change also applies to the opposite direction.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: destination, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewDistance'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [rses]
      summary: Delete a distance between two RSEs.
      description: >-
        With `bidirectional`, the change also applies to the opposite direction.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: destination, in: path, required: true, schema: {type: string}}
        - {name: bidirectional, in: query, schema: {type: string}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    NewDistance:
      type: object
      properties:
        distance: {type: integer, minimum: 0}
        ranking: {type: integer, minimum: 0}
        bidirectional: {type: [boolean, 'null']}
      if: {not: {required: [ranking]}}
      then: {required: [distance]}
    Distance:
      type: object
      required: [src_rse_id, dest_rse_id, src_rse, dest_rse, distance, ranking, created_at, updated_at]
      properties:
        src_rse_id: {type: string}
        dest_rse_id: {type: string}
        src_rse: {type: string}
        dest_rse: {type: string}
        distance: {type: integer}
        ranking: {type: integer}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        updated_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
