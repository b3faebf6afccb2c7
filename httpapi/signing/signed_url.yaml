paths:
  /credentials/signurl:
    get:
      tags: [replicas]
      summary: Get a signed URL with which any client can read, write or delete one file of an object store for a limited time.
      description: The node signs the URL with the RSE's key from `--store-keys`. It does not contact the store, so the file may not exist. Requires root
        or an account with the attribute `sign-url`. For writing or deleting, the leader must confirm the login, at any consistency level.
        The demo has no object store, so the example fails there.
      parameters:
        - {name: rse, in: query, required: true, schema: {type: string}}
        - {name: url, in: query, required: true, schema: {type: string}, description: Must be below a protocol of the RSE.}
        - {name: svc, in: query, schema: {type: string, enum: [gcs, s3, swift], default: gcs}, description: 'The kind of the store. `gcs` needs an HMAC key, and is signed as `s3`.'}
        - {name: op, in: query, schema: {type: string, enum: [read, write, delete], default: read}}
        - {name: lifetime, in: query, schema: {type: integer, minimum: 1, maximum: 3600, default: 600}, description: 'How long the URL is valid, in seconds.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: The signed URL., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
