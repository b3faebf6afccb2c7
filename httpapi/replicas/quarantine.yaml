paths:
  /replicas/quarantine:
    get:
      tags: [replicas]
      summary: List the quarantined files at an RSE.
      description: Allowed for accounts that may release quarantined files.
      parameters:
        - {name: rse, in: query, required: true, schema: {type: string}}
        - {name: older_than, in: query, schema: {type: string}, description: "Omits the files that were quarantined after this time. With Go's default `User-Agent`, the response is 400."}
        - {name: keeps_last_copies, in: query, schema: {type: boolean}, description: 'The caller moves the files to the trash. Without it, a request with `older_than` gets no PFNs at an RSE that keeps last copies.'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: 'The files, sorted by path, with the PFNs at which they can be deleted.', content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Quarantined'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    delete:
      tags: [replicas]
      summary: Release files from quarantine.
      description: The catalogue removes their entries. The files stay on the storage.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, replicas]
              properties:
                rse: {type: string}
                replicas: {type: array, items: {type: object, required: [path], properties: {path: {type: string}}}}
      responses:
        '200': {description: Done. Unknown paths are ignored., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    post:
      tags: [replicas]
      summary: Quarantine dark files, which are on the storage but not in the catalogue.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Quarantine'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
        '422': {$ref: '#/components/responses/Unprocessable'}
components:
  schemas:
    Quarantined:
      type: object
      required: [rse, path, scope, name, bytes, created_at, pfns]
      properties:
        rse: {type: string}
        path: {type: string}
        scope: {type: [string, 'null']}
        name: {type: [string, 'null']}
        bytes: {type: integer}
        created_at: {type: string}
        created_us: {type: integer, description: 'With `older_than`: the same time in microseconds since 1970.'}
        pfns: {type: array, items: {type: string}, description: Empty while the RSE is not available for deletions.}
    Quarantine:
      type: object
      required: [replicas]
      properties:
        rse: {type: [string, 'null']}
        rse_id: {type: [string, 'null']}
        replicas:
          type: array
          items:
            type: object
            required: [path]
            properties: {path: {type: string}, scope: {type: [string, 'null']}, name: {type: [string, 'null']}, bytes: {type: [integer, 'null'], minimum: 0}}
      description: Name the RSE with either `rse` or `rse_id`.
      if: {required: [rse_id], properties: {rse_id: {type: string}}}
      then: {properties: {rse: {type: 'null'}}}
      else: {required: [rse], properties: {rse: {type: string}}}
