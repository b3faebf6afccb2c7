paths:
  /dids/bulkmeta:
    post:
      tags: [dids]
      summary: Get the metadata of several DIDs.
      description: >-
        A DID that the request names twice is listed once.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/DIDNamesWithPlugin'}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Metadata'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
  /dids/bulkdidsmeta:
    post:
      tags: [dids]
      summary: Set the metadata of several DIDs.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewMetadataOfMany'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
  /dids/{scope}/{name}/meta:
    get:
      tags: [dids]
      summary: Get the metadata of a DID.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: plugin, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Metadata'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [dids]
      summary: Set metadata of a DID.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/NewMetadata'}}}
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
      tags: [dids]
      summary: Set metadata, as POST does.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/NewMetadata'}}}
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
    delete:
      tags: [dids]
      summary: Delete a metadata key of a DID.
      description: >-
        The key `checksum.sha256` drops the SHA-256 of a file.
        That needs an administrator, and a file with another checksum.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: key, in: query, schema: {type: string}}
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
  /dids/{scope}/{name}/meta/{key}:
    post:
      tags: [dids]
      summary: Set one metadata key of a DID.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: key, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Value'}}}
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
components:
  schemas:
    Metadata: {type: object, description: The metadata of a DID by key., properties: {}}
    NewMetadata:
      type: object
      required: [meta]
      description: Admins can also set `created_at`, `updated_at` and a collection's `closed_at` to times in the past.
      properties:
        meta: {type: object}
        recursive: {type: [boolean, 'null']}
        deliberate: {type: [boolean, 'null'], description: 'States that the new `lifetime` of a collection or lost file is a deliberate deletion, after which last copies expire from the trash. A later change of the lifetime takes that back.'}
    NewMetadataOfMany:
      type: object
      required: [dids]
      properties:
        deliberate: {type: [boolean, 'null'], description: 'States that the new `lifetime` of a collection or lost file is a deliberate deletion, after which last copies expire from the trash. A later change of the lifetime takes that back.'}
        dids:
          type: array
          items:
            type: object
            required: [scope, name, meta]
            properties: {scope: {type: string}, name: {type: string}, meta: {type: object}}
        recursive: {type: [boolean, 'null']}
    DIDNamesWithPlugin:
      type: object
      required: [dids]
      properties:
        dids:
          type: array
          items: {type: object, x-go-type: DIDName, required: [scope, name], properties: {scope: {type: string}, name: {type: string}}}
        inherit: {type: [boolean, 'null']}
        plugin: {type: [string, 'null'], pattern: '^(DID_COLUMN|JSON|ALL)$', description: 'DID_COLUMN (the default) has the built-in keys, JSON your own, and ALL both.'}
