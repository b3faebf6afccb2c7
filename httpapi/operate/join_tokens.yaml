paths:
  /cluster/join-tokens:
    post:
      tags: [system]
      summary: Create a one-time token that lets a new node join the cluster. Requires root.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, properties: {
          lifetime: {type: integer, minimum: 1, maximum: 86400, description: 'The lifetime in seconds. The default is 3600, and the maximum is 86400.'},
          digest: {type: string, pattern: '^[0-9a-f]{64}$', description: The hexadecimal SHA-256 of a token that the client has generated. It is required if the request has an Idempotency-Key.}}}}}
      responses:
        '201': {description: 'The token, unless the client has generated it.', content: {application/json: {schema: {type: object, properties: {token: {type: string}, lifetime: {type: integer},
          flags: {type: array, items: {type: string}, description: 'Flags of `dapple serve` that the new node needs. NAME stands for its id.'}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
