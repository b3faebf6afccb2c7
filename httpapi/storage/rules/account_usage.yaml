paths:
  /accounts/{account}/usage/local:
    get: &listLocalUsage
      tags: [accounts]
      summary: List the space that an account uses, for each RSE where it uses any or has a quota.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/LocalAccountUsage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/usage: {get: *listLocalUsage}
  /accounts/{account}/usage/local/{rse}:
    get: &getLocalUsage
      tags: [accounts]
      summary: Get the space that an account uses at an RSE. The list is empty if it uses none and has no quota there.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/LocalAccountUsage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/usage/{rse}: {get: *getLocalUsage}
  /accounts/{account}/usage/global:
    get:
      tags: [accounts]
      summary: List the space that counts against each global quota of an account.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/GlobalAccountUsage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/usage/global/{expression}:
    get:
      tags: [accounts]
      summary: Get the total space that the rules of an account lock at the RSEs that match an expression.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: expression, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/GlobalAccountUsage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}/usage/history/{rse}:
    get:
      tags: [accounts]
      summary: List the space that an account's rules locked at an RSE, at the end of each day on which it changed, for about the last year.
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
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccountUsageHistory'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rses/{rse}/accounts/usage:
    get:
      tags: [rses]
      summary: List the space that each account uses at an RSE, for the accounts that use any or have a quota there.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/RSEAccountUsage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    LocalAccountUsage:
      type: object
      required: [rse_id, rse, bytes, files, bytes_limit, bytes_remaining]
      properties:
        rse_id: {type: string}
        rse: {type: string}
        bytes: &bytes {type: integer, minimum: 0, description: A file counts once for each rule that locks it.}
        files: &files {type: integer, minimum: 0}
        bytes_limit: &limit {type: number, x-go-type: json.Number, description: 'The quota. It is 0 if there is none, and `1e999` if it is unlimited.'}
        bytes_remaining: &remaining {type: number, x-go-type: json.Number, description: Negative if the rules lock more than the quota allows.}
        bytes_unlocked: &unlocked
          type: integer
          minimum: 1
          description: The bytes that the account has registered and that no rule locks, if there are any. They count against the quota in addition to `bytes`, and are not subtracted from `bytes_remaining`.
      additionalProperties: false
    GlobalAccountUsage:
      type: object
      required: [rse_expression, bytes, files, bytes_limit, bytes_remaining]
      properties: {rse_expression: {type: string}, bytes: *bytes, files: *files, bytes_limit: *limit, bytes_remaining: *remaining, bytes_unlocked: *unlocked}
      additionalProperties: false
    AccountUsageHistory:
      type: array
      items:
        type: object
        required: [bytes, files, updated_at]
        properties: {bytes: *bytes, files: *files, updated_at: {type: string, description: A time such as `2026-01-01T10:00:00`.}}
        additionalProperties: false
    RSEAccountUsage:
      type: object
      required: [rse_id, rse, account, used_files, used_bytes, quota_bytes]
      properties:
        rse_id: {type: string}
        rse: {type: string}
        account: {type: string}
        used_files: *files
        used_bytes: *bytes
        bytes_unlocked: *unlocked
        quota_bytes: {type: [integer, 'null'], minimum: -1, description: 'The account''s quota at the RSE. It is null if there is none, and -1 if it is unlimited.'}
      additionalProperties: false
