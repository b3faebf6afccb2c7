paths:
  /cluster/signing-keys:
    get:
      tags: [system]
      summary: List the keys that sign tokens, the newest last, without their secrets. Requires root.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: The result., content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/SigningKey'}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [system]
      summary: Create a key that signs all new tokens. Tokens signed with earlier keys stay valid. Requires root.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      responses:
        '201': {description: The id of the new key., content: {application/json: {schema: {type: object, properties: {id: {type: string}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /cluster/signing-keys/{key}:
    delete:
      tags: [system]
      summary: Delete a key that no longer signs new tokens. All tokens that it has signed become invalid. Requires root.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: key, in: path, required: true, schema: {type: string}}]
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    SigningKey:
      type: object
      required: [id, created_at, signs]
      properties: {id: {type: string}, created_at: {type: string}, signs: {type: boolean, description: Whether this key signs new tokens.}}
      additionalProperties: false
