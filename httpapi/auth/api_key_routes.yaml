paths:
  /accounts/{account}/api-keys:
    get:
      tags: [auth]
      summary: List the API keys of an account, without their secrets.
      description: An expired key stays in the list until you revoke it, or a new key needs its name or its place among the account's 100 keys.
      parameters: [{name: account, in: path, required: true, schema: {type: string}},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: 'The keys, by name.', content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/APIKey'}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/api-keys/{key}:
    post:
      tags: [auth]
      summary: Make an API key for your own account.
      description: >-
        Send the key as `Authorization: Bearer KEY`, or as the password of the user name ACCOUNT. A key never administers.
        This request needs a login with a password. It refuses unknown fields and any query.
        A repeat gets 409, because the cluster keeps no secret. Only a request with `digest` and an `Idempotency-Key` can be repeated.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: key, in: path, required: true, schema: {type: string, pattern: '^[A-Za-z0-9][\w.-]{0,63}$'}, description: The name of the key.}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewAPIKey'}}}
      responses:
        '201': {description: The new key., content: {application/json: {schema: {$ref: '#/components/schemas/AddedAPIKey'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [auth]
      summary: Revoke an API key and its tokens.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: key, in: path, required: true, schema: {type: string, pattern: '^[A-Za-z0-9][\w.-]{0,63}$'}, description: The name of the key.}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    APIKey:
      type: object
      required: [name, identity, read_only, created_at, expires_at]
      properties:
        name: {type: string}
        identity: {type: string, description: The user name that has made the key.}
        read_only: {type: boolean}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        expires_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
    NewAPIKey:
      type: object
      required: [password]
      properties:
        password: {type: string, description: The password of your login.}
        lifetime: {type: integer, minimum: 1, maximum: 31622400, description: Seconds until the key expires. The default is 90 days.}
        read_only: {type: boolean, description: 'Whether the key changes nothing, and signs URLs only for reading.'}
        digest:
          type: string
          pattern: '^[0-9a-fA-F]{64}$'
          description: The hexadecimal SHA-256 of a key that you have made from `dapple_ACCOUNT_` and at least 26 random letters and digits.
      additionalProperties: false
    AddedAPIKey:
      type: object
      required: [name, lifetime, read_only]
      properties:
        key: {type: string, description: 'The key, unless you have sent `digest`. The cluster stores only its digest.'}
        name: {type: string}
        lifetime: {type: integer}
        read_only: {type: boolean}
      additionalProperties: false
