paths:
  /replicas/verified:
    post:
      tags: [movers]
      summary: Report replicas that a mover has read in full.
      description: A replica that matches the catalogue becomes vouched for and verified, and its file gets any Adler-32 or MD5 that it lacks. Send both
        checksums of the bytes that you have read, and the SHA-256 if the file has one. Only the movers of the RSE may report.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, files]
              properties:
                rse: {type: string}
                files:
                  type: array
                  items:
                    type: object
                    required: [scope, name, bytes]
                    properties:
                      scope: {type: string}
                      name: {type: string}
                      bytes: {type: integer, minimum: 0}
                      adler32: {type: [string, 'null']}
                      md5: {type: [string, 'null']}
                      sha256: {type: [string, 'null'], description: 'The catalogue compares it, but never stores it. A file that has only this checksum is not verified without it.'}
                      if_version: {type: integer, minimum: 0, description: The version that the replica had when it was read.}
                      compared: {type: boolean, description: 'Set this if you have compared the content with a replica that is vouched for, and both are equal.'}
      responses:
        '200':
          description: The files that were not accepted as verified. All other files are now verified.
          content:
            application/json:
              schema:
                type: object
                required: [not_verified]
                properties:
                  not_verified:
                    type: array
                    items: {type: object, required: [scope, name, reason], properties: {scope: {type: string}, name: {type: string}, reason: {type: string}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /verification:
    get:
      tags: [movers]
      summary: Count, by RSE, the replicas that a trusted account has vouched for and the replicas that a mover has verified.
      description: Counts the replicas that are AVAILABLE or TEMPORARY_UNAVAILABLE. Without a DID, the node reads all files of the RSE, or of the catalogue.
      parameters:
        - &rse {name: rse, in: query, schema: {type: string}, description: Only this RSE.}
        - {name: scope, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}, description: 'Only this file, or the files of this dataset.'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One line per RSE, sorted by name. For a file, each line is one replica.
          content:
            application/x-json-stream:
              schema:
                type: object
                required: [rse, files, bytes, unvouched, verified, without_checksum, changed, verified_at, oldest_verified_at]
                properties:
                  rse: {type: string}
                  files: {type: integer}
                  bytes: {type: integer}
                  unvouched: {type: integer, description: The number of replicas that were registered only by an account that cannot vouch for the file.}
                  verified: {type: integer, description: 'The number of replicas that a mover has written or read, and that have not been reported or changed since.'}
                  without_checksum: {type: integer}
                  changed: {type: integer, description: The number of files that were modified after their registration.}
                  verified_at: {type: [string, 'null'], description: The time of the latest verification.}
                  oldest_verified_at: {type: [string, 'null'], description: The time of the earliest verification among the verified files.}
        <<: &refusals
          '400': {$ref: '#/components/responses/BadRequest'}
          '401': {$ref: '#/components/responses/Unauthorized'}
          '404': {$ref: '#/components/responses/NotFound'}
          '406': {$ref: '#/components/responses/NotAcceptable'}
          '503': {$ref: '#/components/responses/Busy'}
  /verification/unvouched:
    get:
      tags: [movers]
      summary: List the replicas that were registered only by an account that cannot vouch for the file.
      parameters:
        - *rse
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The replicas, in all states.
          content:
            application/x-json-stream:
              schema:
                type: object
                required: [scope, name, rse, state, claimant, version]
                properties:
                  scope: {type: string}
                  name: {type: string}
                  rse: {type: string}
                  state: {type: string}
                  claimant: {type: string, description: The account that has registered the replica.}
                  version: {type: integer}
        <<: *refusals
  /verification/awaited:
    get:
      tags: [movers]
      summary: List the replicas whose verification lets a mover purge another copy from the trash.
      description: A mover has kept these files in a trash, because it cannot read the listed copy. Read each copy, and report it with `POST /replicas/verified`.
        The list has only the RSEs whose mover you are, and no tape. A page covers 200 trash entries, so it can be empty although more pages follow.
      parameters:
        - {name: rse_expression, in: query, schema: {type: string}, description: Selects the RSEs of the replicas. The default is all RSEs.}
        - {name: cursor, in: query, schema: {type: string, pattern: '^([0-9a-fA-F]{2})*$'}, description: The field `next` of the previous page.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: A page of the replicas.
          content:
            application/json:
              schema:
                type: object
                required: [replicas, next]
                properties:
                  replicas:
                    type: array
                    items: {type: object, required: [scope, name, rse], properties: {scope: {type: string}, name: {type: string}, rse: {type: string}}}
                  next: {type: [string, 'null'], description: 'The cursor of the next page, or null after the last one.'}
        <<: *refusals
