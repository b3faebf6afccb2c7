paths:
  /dids/attachments:
    post:
      tags: [dids]
      summary: Attach DIDs to several collections.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Attachments'}}}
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
  /dids/bulkfiles:
    post:
      tags: [dids]
      summary: List the files of several DIDs.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/DIDNames'}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/File'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
  /dids/{scope}/{name}/dids:
    get:
      tags: [dids]
      summary: List the direct children of a collection.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Child'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [dids]
      summary: Attach DIDs to a collection.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/Children'}}}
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
    delete:
      tags: [dids]
      summary: Detach DIDs from a collection.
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
        content: {application/json: {schema: {$ref: '#/components/schemas/DIDNames'}}}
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
  /dids/{scope}/{name}/dids/history:
    get:
      tags: [dids]
      summary: List the former children of a deleted collection that can still be restored.
      description: Sizes and checksums are null. Dapple does not record detached content, so the list is empty for any other DID, even one that does not exist.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Child'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dids/{scope}/{name}/files:
    get:
      tags: [dids]
      summary: List the files below a DID, at any depth.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: long, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/File'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dids/{scope}/{name}/parents:
    get:
      tags: [dids]
      summary: List the collections that contain a DID.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Parent'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /archives/{scope}/{name}/files:
    get:
      tags: [dids]
      summary: List the files inside an archive.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Child'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    NewChild:
      type: object
      description: A DID to attach. If the request names an RSE, a new file is registered there, and needs `bytes`.
      required: [scope, name]
      properties:
        scope: {type: string}
        name: {type: string}
        type: {$ref: '#/components/schemas/TypeHint'}
        bytes: {type: integer, minimum: 0}
        adler32: {$ref: '#/components/schemas/Adler32'}
        md5: {$ref: '#/components/schemas/MD5'}
        sha256: {$ref: '#/components/schemas/SHA256'}
        pfn: {type: string}
        state: {$ref: '#/components/schemas/StateName'}
        meta: {type: object}
      additionalProperties: false
    Children:
      type: object
      required: [dids]
      properties:
        dids: &children {type: array, minItems: 1, items: {$ref: '#/components/schemas/NewChild'}}
        rse: &registerAt {type: [string, 'null'], description: The RSE at which to register the files.}
      additionalProperties: false
    Attachment:
      type: object
      required: [scope, name, dids]
      properties: {scope: {type: string}, name: {type: string}, dids: *children, rse: *registerAt}
      additionalProperties: false
    AttachmentList: {type: array, items: {$ref: '#/components/schemas/Attachment'}}
    AttachmentsWithOptions:
      type: object
      required: [attachments]
      properties:
        attachments: {$ref: '#/components/schemas/AttachmentList'}
        ignore_duplicate: {type: [boolean, 'null'], description: Skips children that are already attached.}
        into_closed: {type: [boolean, 'null'], description: 'Also attaches to closed collections, if the account may reopen them.'}
    Attachments:
      description: The collections with the children to attach, as AttachmentList or AttachmentsWithOptions.
      x-go-type: any
      oneOf: [{$ref: '#/components/schemas/AttachmentList'}, {$ref: '#/components/schemas/AttachmentsWithOptions'}]
    Child:
      type: object
      required: [scope, name, type, bytes, adler32, md5]
      properties:
        scope: {type: string}
        name: {type: string}
        type: {type: string}
        bytes: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        adler32: {type: [string, 'null']}
        md5: {type: [string, 'null']}
        sha256: {type: string, description: Present only if the file has a SHA-256.}
      additionalProperties: false
    File:
      type: object
      required: [scope, name, bytes, adler32]
      properties:
        scope: {type: string}
        name: {type: string}
        bytes: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
        adler32: {type: [string, 'null']}
        guid: {type: [string, 'null']}
        events: {type: [integer, 'null']}
        lumiblocknr: {type: [integer, 'null']}
        parent_scope: {type: string}
        parent_name: {type: string}
        md5: {type: [string, 'null']}
        sha256: {type: string, description: Present only if the file has a SHA-256.}
      additionalProperties: false
    Parent:
      type: object
      required: [scope, name, type]
      properties: {scope: {type: string}, name: {type: string}, type: {type: string}}
      additionalProperties: false
