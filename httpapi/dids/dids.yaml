paths:
  /dids:
    post:
      tags: [dids]
      summary: Add datasets and containers.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewDIDs'}}}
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
        '412': {$ref: '#/components/responses/PreconditionFailed'}
  /dids/{scope}:
    get:
      tags: [dids]
      summary: List the DIDs of a scope.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}}
        - {name: recursive, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ScopeDID'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dids/{scope}/{name}:
    get:
      tags: [dids]
      summary: Get a DID.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: dynamic, in: query, schema: {type: string}, description: Any value but false or 0 means `dynamic_depth=FILE`.}
        - {name: dynamic_depth, in: query, schema: {type: string}, description: FILE or DATASET.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/DID'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [dids]
      summary: Add a dataset or container.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewDID'}}}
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
        '412': {$ref: '#/components/responses/PreconditionFailed'}
  /dids/{scope}/{name}/status:
    get:
      tags: [dids]
      summary: Get a DID.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: dynamic, in: query, schema: {type: string}, description: Any value but false or 0 means `dynamic_depth=FILE`.}
        - {name: dynamic_depth, in: query, schema: {type: string}, description: FILE or DATASET.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/DID'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [dids]
      summary: Close or reopen a collection.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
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
components:
  schemas:
    NewDID:
      type: object
      required: [type]
      properties: &collection
        type: {type: string, enum: [DATASET, CONTAINER]}
        dids: {type: [array, 'null'], items: {$ref: '#/components/schemas/NewChild'}}
        meta:
          type: [object, 'null']
          description: Metadata. Admins can also set `created_at` and `updated_at`, for data that is older than the cluster.
        statuses: {type: [object, 'null'], properties: {monotonic: {type: [boolean, 'null']}}}
        rse: {type: [string, 'null']}
        lifetime: {type: [number, 'null']}
        rules: {type: [array, 'null'], description: 'Replication rules as for POST /rules, without dids.', items: {$ref: '#/components/schemas/RuleOfNewDID'}}
    NewDIDs: {type: array, items: {$ref: '#/components/schemas/NamedNewDID'}}
    NamedNewDID:
      type: object
      required: [scope, name, type]
      properties:
        <<: *collection
        scope: {type: string}
        name: {type: string}
        account: {type: [string, 'null'], description: The owner. The default is your account.}
    DID:
      type: object
      required: [scope, name, type, account, bytes, length]
      properties:
        scope: {type: string}
        name: {type: string}
        type: {type: string, enum: [FILE, DATASET, CONTAINER]}
        account: {type: string}
        bytes: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        length: {type: [integer, 'null']}
        md5: {type: [string, 'null']}
        sha256: {type: string, description: Present only if the file has a SHA-256.}
        adler32: {type: [string, 'null']}
        open: {type: boolean}
        monotonic: {type: boolean}
        expired_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
    Status: {type: object, required: [open], properties: {open: {type: boolean}}}
