paths:
  /replicas/bad/states:
    get:
      tags: [replicas]
      summary: List declarations about bad, suspicious and temporarily unavailable replicas.
      description: >-
        Declarations are deleted after the period in the cluster setting `history`, unless the replica is still bad or damaged. The name of
        a lost file stays reserved after that period, until you free it.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {name: state, in: query, schema: {type: string}, description: '`BAD`, `DELETED`, `LOST`, `RECOVERED`, `SUSPICIOUS` or `TEMPORARY_UNAVAILABLE`, or its first letter. These letters differ from those of replicas.'}
        - {name: scope, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}, description: Lists only declarations about this file. Requires `scope`.}
        - {name: rse, in: query, schema: {type: string}}
        - {name: younger_than, in: query, schema: {type: string}}
        - {name: older_than, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: string}}
        - {name: list_pfns, in: query, schema: {type: string}}
        - {name: open, in: query, schema: {type: string}, description: 'If true, lists only declarations about replicas that are now suspect or changed, each with that `verdict`. Reports of strangers are left out.'}
        - {name: long, in: query, schema: {type: string}, description: 'If true, adds the account, the reason and the expiry of each declaration.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line. With `list_pfns`, each line is a PFN.
          content:
            application/x-json-stream: {schema: {type: [string, number, boolean, object, array, 'null']}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/bad/summary:
    get:
      tags: [replicas]
      summary: Count the declarations that replicas are bad, suspicious or temporarily unavailable.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse_expression, in: query, schema: {type: string}}
        - {name: from_date, in: query, schema: {type: string}}
        - {name: to_date, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/BadSummary'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    BadSummary:
      type: object
      description: The counts by state, for one day, RSE and reason.
      required: [rse_id, rse, created_at, reason]
      properties:
        rse_id: {type: string}
        rse: {type: string}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        reason: {type: [string, 'null']}
