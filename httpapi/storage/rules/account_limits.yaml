paths:
  /accounts/{account}/limits/local:
    get: &listLocal
      tags: [accounts]
      summary: Get the quotas of an account, by RSE.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: account_status, in: query, schema: {type: string}, description: 'With SUSPENDED, the route also works for a suspended account.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The quotas by RSE.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccountLimits'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/limits: {get: *listLocal}
  /accounts/{account}/limits/global:
    get:
      tags: [accounts]
      summary: Get the global quotas of an account, by RSE expression.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: account_status, in: query, schema: {type: string}, description: 'With SUSPENDED, the route also works for a suspended account.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The global quotas by RSE expression.
          content: {application/json: {schema: {$ref: '#/components/schemas/GlobalAccountLimits'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/limits/local/{rse}:
    get: &getLocal
      tags: [accounts]
      summary: Get the quota of an account at an RSE, or null if there is none.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The quota at the RSE.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccountLimits'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post: &setLocal
      tags: [accounts]
      summary: Set a quota, which limits the space that an account's rules may lock at an RSE.
      parameters: &local
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: rse, in: path, required: true, schema: {type: string}}
      requestBody: &limit
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/AccountLimit'}}}
      responses: &set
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
    delete: &deleteLocal
      tags: [accounts]
      summary: Delete the quota of an account at an RSE. Without a quota, an ordinary account cannot add rules there.
      parameters: *local
      responses: &deleted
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
  /accounts/{account}/limits/{rse}: {get: *getLocal}
  /accounts/{account}/limits/global/{expression}:
    get:
      tags: [accounts]
      summary: Get the global quota of an account for an RSE expression, or null if there is none.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: expression, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The global quota for the RSE expression.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccountLimits'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post: &setGlobal
      tags: [accounts]
      summary: Set a global quota, which limits the total space that an account's rules may lock at the RSEs that match an expression.
      parameters: &global
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: expression, in: path, required: true, schema: {type: string}}
      requestBody: *limit
      responses: *set
    delete: &deleteGlobal
      tags: [accounts]
      summary: Delete the global quota of an account for an RSE expression.
      parameters: *global
      responses: *deleted
  /accountlimits/{account}/{rse}: {post: *setLocal, delete: *deleteLocal}
  /accountlimits/local/{account}/{rse}: {post: *setLocal, delete: *deleteLocal}
  /accountlimits/global/{account}/{expression}: {post: *setGlobal, delete: *deleteGlobal}
components:
  schemas:
    AccountLimit:
      type: object
      required: [bytes]
      properties: {bytes: {type: integer, minimum: -1, description: The quota in bytes. -1 means unlimited.}}
    AccountLimits:
      type: object
      additionalProperties: {type: [number, 'null'], x-go-type: json.Number}
      description: 'Quotas in bytes. An unlimited quota is `1e999`, which JSON parsers read as infinity.'
    GlobalAccountLimits:
      type: object
      additionalProperties:
        type: object
        required: [resolved_rses, resolved_rse_ids, limit]
        properties:
          resolved_rses: {type: array, items: {type: string}, description: The RSEs that the expression selects.}
          resolved_rse_ids: {type: array, items: {type: string}}
          limit: {type: number, x-go-type: json.Number, description: 'The quota in bytes, or `1e999` if it is unlimited.'}
        additionalProperties: false
