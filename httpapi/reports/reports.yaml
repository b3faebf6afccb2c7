paths:
  /reports/usage:
    get:
      tags: [reports]
      summary: What the rules of every account lock at every RSE.
      description: It lists only accounts for which you have the permission get_account_usage.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: query, schema: {type: string}, description: Only this account.}
        - {name: rse_expression, in: query, schema: {type: string}, description: Only these RSEs.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/UsageReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/growth:
    get:
      tags: [reports]
      summary: What was stored at the end of each week, the oldest first.
      description: The last row is the present week so far.
      parameters:
        - {name: account, in: query, schema: {type: string}, description: What the rules of this account locked instead.}
        - {name: rse_expression, in: query, schema: {type: string}, description: Only these RSEs.}
        - {name: weeks, in: query, schema: {type: integer, minimum: 1, maximum: 52, default: 12}, description: 'How many weeks, the present one included.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The answer.
          content: {application/json: {schema: {$ref: '#/components/schemas/GrowthReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/moved:
    get:
      tags: [reports]
      summary: What movers copied from which RSE to which in each week.
      description: It counts the copies that rules asked for and movers reported, for 52 weeks.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: weeks, in: query, schema: {type: integer, minimum: 1, maximum: 52, default: 12}, description: 'How many weeks, the present one included.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/MovedReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/transfers:
    get:
      tags: [reports]
      summary: 'How the copies to each RSE get on: the queue, and what movers did in the last 24 hours.'
      description: RSEs to which nothing is copied, and nothing was in that time, are left out.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse_expression, in: query, schema: {type: string}, description: Only copies to these RSEs.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/TransferReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/links:
    get:
      tags: [reports]
      summary: What movers copied from which RSE to which in the last 24 hours, and what failed.
      parameters:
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
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/LinkReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/datasets:
    get:
      tags: [reports]
      summary: The largest datasets, the largest first.
      description: The answer covers one part of the datasets. While `next` is not null, ask again with it as `from`, and merge the rows. Empty datasets do not count, and a file counts in each of its datasets, however many replicas it has.
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}, description: How many datasets the answer has at most.}
        - {name: scope, in: query, schema: {type: string}, description: Only datasets of this scope.}
        - {name: from, in: query, schema: {type: string}, description: '`next` of the part before; without it, the report begins.'}
        - {name: part, in: query, schema: {type: integer, minimum: 1, maximum: 20000, default: 20000}, description: How many collections this part reads at most.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The answer.
          content: {application/json: {schema: {$ref: '#/components/schemas/DatasetReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/space:
    get:
      tags: [reports]
      summary: The size of all datasets by a key of their metadata, the largest first.
      description: The answer covers one part of the datasets. While `next` is not null, ask again with it as `from`, and add up the rows of the same value. Empty datasets do not count, and a file counts in each of its datasets, however many replicas it has.
      parameters:
        - {name: by, in: query, required: true, schema: {type: string}, description: 'A key of the metadata, such as `project`, or `scope` or `account`. Times are summed up by month.'}
        - {name: scope, in: query, schema: {type: string}, description: Only datasets of this scope.}
        - {name: from, in: query, schema: {type: string}, description: '`next` of the part before; without it, the report begins.'}
        - {name: part, in: query, schema: {type: integer, minimum: 1, maximum: 20000, default: 20000}, description: How many collections this part reads at most.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The answer.
          content: {application/json: {schema: {$ref: '#/components/schemas/SpaceReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    UsageReport:
      type: object
      required: [account, rse, files, bytes, bytes_limit]
      properties:
        account: {type: string}
        rse: {type: string}
        files: &files {type: integer, minimum: 0}
        bytes: &bytes {type: integer, minimum: 0}
        bytes_limit: {type: [integer, 'null'], minimum: -1, description: 'The local limit; null if there is none, -1 for no bound.'}
      additionalProperties: false
    GrowthReport:
      type: array
      items:
        type: object
        required: [week, files, bytes, grown_bytes, complete]
        properties:
          week: &week {type: string, description: 'The Monday on which the week began, `2026-01-05`, in UTC.'}
          files: *files
          bytes: *bytes
          grown_bytes: {type: [integer, 'null'], description: More than a week before; null if that is not known.}
          complete: {type: boolean, description: 'False if some RSEs held files then whose history begins later, so that the sums are too low.'}
        additionalProperties: false
    MovedReport:
      type: object
      required: [week, source, source_site, destination, destination_site, files, bytes]
      properties:
        week: *week
        source: {type: [string, 'null'], description: Null if the mover did not name it.}
        source_site: &site {type: [string, 'null'], description: The attribute `site` of the RSE.}
        destination: {type: [string, 'null']}
        destination_site: *site
        files: *files
        bytes: *bytes
      additionalProperties: false
    TransferReport:
      type: object
      required: [rse, waiting, running, failed, waiting_since, files, bytes, failures]
      properties:
        rse: {type: string}
        waiting: {type: integer, minimum: 0, description: Copies that no mover has tried yet.}
        running: {type: integer, minimum: 0, description: Copies that movers have leased.}
        failed: {type: integer, minimum: 0, description: Copies that have failed and are tried again.}
        waiting_since: {type: [string, 'null'], description: Since when the copy that has waited longest could be leased. Null if none waits for a mover.}
        files: &dayFiles {type: integer, minimum: 0, description: Files copied in the last 24 hours.}
        bytes: &dayBytes {type: integer, minimum: 0}
        failures: &failures
          type: object
          description: 'Failed attempts in the last 24 hours by cause: `no_source`, `refused` by a storage, `damaged` source, `stalled`, `no_room` or `other`.'
          additionalProperties: {type: integer, minimum: 1}
      additionalProperties: false
    LinkReport:
      type: object
      required: [source, destination, files, bytes, failures]
      properties:
        source: {type: [string, 'null'], description: Null if it is not known.}
        destination: {type: [string, 'null']}
        files: *dayFiles
        bytes: *dayBytes
        failures: *failures
      additionalProperties: false
    DatasetReport:
      type: object
      required: [rows, datasets_read, next]
      properties:
        rows:
          type: array
          items:
            type: object
            required: [scope, name, account, files, bytes, created_at, accessed_at]
            properties:
              scope: {type: string}
              name: {type: string}
              account: {type: string}
              files: *files
              bytes: *bytes
              created_at: {type: string}
              accessed_at: {type: [string, 'null'], description: Null if no client has reported a read.}
            additionalProperties: false
        datasets_read: &read {type: integer, minimum: 0, description: How many datasets this part has read.}
        next: &next {type: [string, 'null'], description: The parameter `from` of the next part; null if this was the last one.}
      additionalProperties: false
    SpaceReport:
      type: object
      required: [rows, datasets_read, next]
      properties:
        rows:
          type: array
          items:
            type: object
            required: [value, datasets, files, bytes]
            properties:
              value: {type: [string, 'null'], description: Null for datasets without a value.}
              datasets: {type: integer, minimum: 1}
              files: *files
              bytes: *bytes
            additionalProperties: false
        datasets_read: *read
        next: *next
      additionalProperties: false
