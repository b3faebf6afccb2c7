paths:
  /reports/usage:
    get:
      tags: [reports]
      summary: Report the space that each account uses at each RSE.
      description: The quota check counts the sum of `bytes`, which rules lock, and `bytes_unlocked`. The report lists only accounts for which you have the permission get_account_usage.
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
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/UsageReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/growth:
    get:
      tags: [reports]
      summary: Report the amount of data stored at the end of each week, the oldest week first.
      description: The last row is the present week so far.
      parameters:
        - {name: account, in: query, schema: {type: string}, description: Reports the space that the rules of this account locked instead.}
        - {name: rse_expression, in: query, schema: {type: string}, description: Only these RSEs.}
        - {name: weeks, in: query, schema: {type: integer, minimum: 1, maximum: 52, default: 12}, description: 'The number of weeks, including the current one.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/GrowthReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/moved:
    get:
      tags: [reports]
      summary: Report the data that movers copied between each pair of RSEs, per week.
      description: The report covers the last 52 weeks. It counts the copies that rules requested and movers reported.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: weeks, in: query, schema: {type: integer, minimum: 1, maximum: 52, default: 12}, description: 'The number of weeks, including the current one.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/MovedReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/transfers:
    get:
      tags: [reports]
      summary: Report the waiting, running and failed copies to each RSE, and the copies of the last 24 hours.
      description: RSEs without pending copies and without copies in the last 24 hours are omitted.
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
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/TransferReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/links:
    get:
      tags: [reports]
      summary: Report the successful and failed copies between each pair of RSEs in the last 24 hours.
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
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/LinkReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/datasets:
    get:
      tags: [reports]
      summary: List the largest datasets, the largest first.
      description: One response covers only a part of the datasets. While `next` is not null, send it as `from` in another request, and merge the rows.
        Empty datasets are omitted. A file counts once in each of its datasets, regardless of its number of replicas.
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}, description: The maximum number of datasets in the response.}
        - {name: scope, in: query, schema: {type: string}, description: Only datasets of this scope.}
        - {name: from, in: query, schema: {type: string}, description: The value `next` of the previous response. Omit it in the first request.}
        - {name: part, in: query, schema: {type: integer, minimum: 1, maximum: 20000, default: 20000}, description: The maximum number of collections that this request reads.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/DatasetReport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /reports/space:
    get:
      tags: [reports]
      summary: Group the datasets by their value of a metadata key, and report the total size of each group, the largest first.
      description: One response covers only a part of the datasets. While `next` is not null, send it as `from` in another request, and add up the rows
        with the same value. Empty datasets are omitted. A file counts once in each of its datasets, regardless of its number of replicas.
      parameters:
        - {name: by, in: query, required: true, schema: {type: string}, description: 'A key of the metadata, such as `project`, or `scope` or `account`. Times are summed up by month.'}
        - {name: scope, in: query, schema: {type: string}, description: Only datasets of this scope.}
        - {name: from, in: query, schema: {type: string}, description: The value `next` of the previous response. Omit it in the first request.}
        - {name: part, in: query, schema: {type: integer, minimum: 1, maximum: 20000, default: 20000}, description: The maximum number of collections that this request reads.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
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
        bytes_limit: {type: [integer, 'null'], minimum: -1, description: 'The account''s quota at the RSE. It is null if there is none, and -1 if it is unlimited.'}
        bytes_unlocked: {type: integer, minimum: 1, description: 'The bytes that the account has registered and that no rule locks, if there are any.'}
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
          grown_bytes: {type: [integer, 'null'], description: 'The growth since the previous week, or null if that week is unknown.'}
          complete: {type: boolean, description: False if some RSEs held files before their history began. The sums are then too low.}
        additionalProperties: false
    MovedReport:
      type: object
      required: [week, source, source_site, destination, destination_site, files, bytes]
      properties:
        week: *week
        source: {type: [string, 'null'], description: Null if the mover did not report the source.}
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
        failed: {type: integer, minimum: 0, description: Copies that have failed and will be retried.}
        waiting_since: {type: [string, 'null'], description: The time at which the oldest waiting copy became ready to lease. Null if no copy is waiting for a mover.}
        files: &dayFiles {type: integer, minimum: 0, description: Files copied in the last 24 hours.}
        bytes: &dayBytes {type: integer, minimum: 0}
        failures: &failures
          type: object
          description: 'Failed attempts in the last 24 hours by cause: `no_source`, `refused`, `damaged`, `stalled`, `no_room` or `other`.'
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
        datasets_read: &read {type: integer, minimum: 0, description: The number of datasets that this request has read.}
        next: &next {type: [string, 'null'], description: 'The parameter `from` for the next request, or null if the report is complete.'}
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
