paths:
  /rses/{rse}/usage:
    get:
      tags: [rses]
      summary: Get the used and free space of an RSE according to each source of measurements, such as the storage system or the catalogue.
      description: >-
        Each source shows its latest report. `per_account=true` adds the space that each account's rules lock.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: source, in: query, schema: {type: string}}
        - {name: per_account, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Usage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [rses]
      summary: Report the used and free space of an RSE.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewUsage'}}}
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
  /rses/{rse}/usage/history:
    get:
      tags: [rses]
      summary: List the used space of an RSE at the end of each day, and the last 1000 reports from each source of measurements, the latest first.
      description: The source `rucio` is the catalogue's own count, at the end of each day on which it changed, for about a year.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: source, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Usage'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rses/{rse}/limits:
    get:
      tags: [rses]
      summary: Get the limits of an RSE, such as `MinFreeSpace`.
      parameters: [{name: rse, in: path, required: true, schema: {type: string}},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Limits'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [rses]
      summary: Set a limit of an RSE.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewLimit'}}}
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
      summary: Delete a limit of an RSE.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LimitName'}}}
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
    Usage:
      type: object
      required: [rse_id, rse, source, used, free, total, files, updated_at]
      properties:
        rse_id: {type: string}
        rse: {type: string}
        source: {type: string}
        used: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        free: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        total: {type: integer, description: A size in bytes., minimum: 0}
        files: {type: [integer, 'null']}
        updated_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        account_usages: {type: array, items: {}, description: 'The space that the rules of each account lock, with `account`, `used` and `percentage`.'}
      additionalProperties: false
    NewUsage:
      type: object
      required: [source]
      properties:
        source: {type: string}
        used: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        free: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        files: {type: [integer, 'null'], minimum: 0}
        stored:
          type: [integer, 'null']
          minimum: 0
          description: The value `stored` that `/deletions/storages` returned before you measured the storage. Dapple uses it to account for replicas that
            were added or deleted since.
    Limits: {type: object, additionalProperties: {type: integer}, description: Limits by name.}
    NewLimit:
      type: object
      required: [name, value]
      properties: {name: {type: string}, value: {type: integer}}
    LimitName: {type: object, required: [name], properties: {name: {type: string}}}
