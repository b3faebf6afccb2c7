paths:
  /completeness:
    get:
      tags: [dids]
      summary: Count the files that have no good copy, for a dataset, a container or a single file.
      parameters:
        - {name: scope, in: query, required: true, schema: {type: string}, description: 'With `*` and no name, the node only looks for one `lost` file in all datasets.'}
        - {name: name, in: query, schema: {type: string}, description: Required unless `scope` is `*`.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The counts of files and replicas.
          content:
            application/json:
              schema:
                type: object
                required: [files, missing, suspect, suspect_replicas, partial]
                properties:
                  files: {type: integer, description: The number of files that were examined.}
                  missing: {type: integer, description: 'The number of files that have neither a good nor a suspect copy, of their own or in an archive. It includes lost files that have left the datasets, and deleted files that a dataset had when it was closed.'}
                  suspect: {type: integer, description: The number of files whose best copy is suspect or changed.}
                  suspect_replicas: {type: integer, description: 'The number of available replicas that are suspect, changed, away or closed for reading.'}
                  complete_at: {type: integer, description: The number of RSEs that have a good copy of every file.}
                  lost: {type: string, description: 'One of the files that are withdrawn or have left the datasets as lost, as `scope:name`, if there are any.'}
                  knows_lost: {type: boolean, description: 'False for a collection that is older than feature level 11, if its scope may have files that were lost before that level. The counts omit such files, and those of other scopes.'}
                  partial: {type: boolean, description: 'Whether the counts are incomplete, because the node follows at most 100,000 attachments.'}
                additionalProperties: false
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/datasets_bulk:
    post:
      tags: [replicas]
      summary: For each of several datasets, report how much of the dataset is at each RSE.
      description: >-
        A dataset that the request names twice is listed once. With `deep=true`, the response also lists the RSEs that hold the files inside
        archives.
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
        content: {application/json: {schema: {type: object, required: [dids], properties: {dids: {type: array, minItems: 1, items: {$ref: '#/components/schemas/DIDName'}}}}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetReplica'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
  /replicas/rse/{rse}:
    get:
      tags: [replicas]
      summary: List the datasets at an RSE.
      description: >-
        Each line says how much of the dataset is at the RSE.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: filters, in: query, schema: {type: string}}

        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetReplica'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/{scope}/{name}/datasets:
    get:
      tags: [replicas]
      summary: Report how much of a dataset is at each RSE.
      description: >-
        With `deep=true`, the response also lists the RSEs that hold the files inside archives.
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
        - {name: first_files, in: query, schema: {type: string}, description: 'The maximum number of files to count, for a faster response about a very large dataset. The default is all files.'}
        - {name: deep, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetReplica'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/{scope}/{name}/datasets_vp:
    get:
      tags: [replicas]
      summary: The same as `.../datasets`, because Dapple has no virtual placement (Rucio's assignment of datasets to caches).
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
        - {name: deep, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetReplica'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    DatasetReplica:
      type: object
      required: [scope, name, rse]
      properties:
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        rse_id: {type: string}
        available_bytes: {type: [number, 'null']}
        available_length: {type: [integer, 'null']}
        bytes: {type: [number, 'null']}
        length: {type: [integer, 'null']}
        state: {type: string}
        vp: {type: boolean, description: 'Only `.../datasets_vp` has this field, and it is always false.'}
        created_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        updated_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        accessed_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
