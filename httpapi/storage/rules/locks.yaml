paths:
  /rules/{rule}/locks:
    get:
      tags: [rules]
      summary: List the locks of a rule. The list is empty if the rule does not exist.
      parameters:
        - {name: rule, in: path, required: true, schema: {type: string}, description: 'The id of the rule. On the page `/docs`, the example stands for the last rule that you added there.'}
        - &pageSize {$ref: '#/components/parameters/PageSize'}
        - &after {$ref: '#/components/parameters/After'}
        - &limit {$ref: '#/components/parameters/Limit'}
        - &consistency {$ref: '#/components/parameters/Consistency'}
        - &consistencyHeader {$ref: '#/components/parameters/ConsistencyHeader'}
        - &maxStale {$ref: '#/components/parameters/MaxStale'}
        - &maxStaleHeader {$ref: '#/components/parameters/MaxStaleHeader'}
        - &minIndex {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One lock per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ReplicaLock'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rules/{rule}/neighbours:
    get:
      tags: [rules]
      summary: List the rules that lock any of a rule's files, with their RSEs.
      description: The list includes the rule itself. It is empty if the rule does not exist.
      parameters:
        - {name: rule, in: path, required: true, schema: {type: string}, description: 'The id of the rule. On the page `/docs`, the example stands for the last rule that you added there.'}
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses:
        '200':
          description: One object for each rule and RSE.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [rule_id, rse, files]
                  properties:
                    rule_id: {type: string}
                    rse: {type: string}
                    files: {type: integer, description: The number of the rule's files that the listed rule locks at this RSE.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
  /locks/{rse}:
    get:
      tags: [rules]
      summary: List the locks on datasets at an RSE.
      parameters:
        - {name: rse, in: path, required: true, schema: {type: string}}
        - &didType {name: did_type, in: query, required: true, example: dataset, schema: {type: string, enum: [dataset]}}
        - *pageSize
        - *after
        - *limit
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses: &datasetLocks
        '200':
          description: One lock per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetLock'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /locks/{scope}/{name}:
    get:
      tags: [rules]
      summary: List the locks on a dataset.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: name, in: path, required: true, schema: {type: string}, description: 'The name can contain slashes, either plain or as %2F.'}
        - *didType
        - *pageSize
        - *after
        - *limit
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses: *datasetLocks
  /locks/bulk_locks_for_dids:
    post:
      tags: [rules]
      summary: List the locks on several datasets, or on the datasets of several containers. Unknown names are skipped.
      parameters: [*pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [dids]
              properties:
                dids:
                  type: array
                  items:
                    type: object
                    required: [scope, name]
                    properties:
                      scope: {type: string}
                      name: {type: string}
                      type: {type: [string, 'null'], enum: [dataset, container, null], description: A DID of another type has no locks.}
      responses:
        '200':
          description: One lock per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DatasetLock'}}}
        '400':
          description: The body is not valid, has an unknown type, or names a file without a type.
          headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
          content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}, text/html: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    ReplicaLock:
      type: object
      required: [scope, name, rse_id, rse, state, rule_id]
      properties: {scope: {type: string}, name: {type: string}, rse: {type: string}, state: {type: string, enum: [OK, REPLICATING, STUCK]}, rule_id: {type: string}}
    DatasetLock:
      type: object
      required: [scope, name, rse_id, rse, state, rule_id, account]
      properties:
        state: {type: string, enum: [OK, REPLICATING, STUCK]}
        length: {type: [integer, 'null'], description: The number of files that the dataset had when it was last closed.}
        bytes: {type: [integer, 'null']}
