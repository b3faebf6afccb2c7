paths:
  /requests/{scope}/{name}/{rse}:
    get:
      tags: [rules]
      summary: Get the request to copy a file to an RSE.
      description: A request is removed when the copy exists, or when no rule needs it any more.
      parameters:
        - &scope {name: scope, in: path, required: true, schema: {type: string}}
        - &name {name: name, in: path, required: true, schema: {type: string}, description: 'The name can contain slashes, either plain or as %2F.'}
        - &rse {name: rse, in: path, required: true, schema: {type: string}, description: The destination RSE.}
        - &consistency {$ref: '#/components/parameters/Consistency'}
        - &consistencyHeader {$ref: '#/components/parameters/ConsistencyHeader'}
        - &maxStale {$ref: '#/components/parameters/MaxStale'}
        - &maxStaleHeader {$ref: '#/components/parameters/MaxStaleHeader'}
        - &minIndex {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: The request., content: {application/json: {schema: {$ref: '#/components/schemas/Request'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /requests/history/{scope}/{name}/{rse}:
    get:
      tags: [rules]
      summary: Get the last attempt to copy a file to an RSE.
      description: An attempt enters the history when the copy exists (`DONE`) or a mover has failed (`FAILED`). Each RSE keeps the last 5,000 of each
        kind. Cancelled requests are not in the history.
      parameters: [*scope, *name, *rse, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '200': {description: The attempt., content: {application/json: {schema: {$ref: '#/components/schemas/PastRequest'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /requests/list:
    get:
      tags: [rules]
      summary: List the requests for copies between RSEs.
      description: A request has a source only while a mover holds its lease, so QUEUED requests are not listed.
      parameters:
        - &states {name: request_states, in: query, required: true, schema: {type: string}, description: 'State letters, separated by commas, such as `Q,S`. You must also send `src_rse` and `dst_rse`, or `src_site` and `dst_site`.'}
        - &sourceRSE {name: src_rse, in: query, schema: {type: string}}
        - &destinationRSE {name: dst_rse, in: query, schema: {type: string}}
        - &sourceSite {name: src_site, in: query, schema: {type: string}, description: 'Selects the source RSEs by their attribute `site`, instead of by `src_rse`.'}
        - &destinationSite {name: dst_site, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses:
        '200': {description: One request per line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Request'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /requests/history/list:
    get:
      tags: [rules]
      summary: List past attempts to copy files between RSEs.
      description: For each destination, the failures (`F`) come first and then the finished copies (`D`). Within each group, the latest attempt comes
        first.
      parameters:
        - *states
        - *sourceRSE
        - *destinationRSE
        - *sourceSite
        - *destinationSite
        - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}, description: The number of attempts to skip first.}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 100}, description: 'The maximum number of attempts, or 0 for all.'}
        - name: latest
          in: query
          schema: {type: boolean, default: false}
          description: Lists up to 1,000 attempts at all destinations, the latest first. It does not work with `offset`. If `src_rse` is `*`, the list
            includes attempts without a source.
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses:
        '200': {description: One attempt per line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/PastRequest'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /requests/metrics:
    get:
      tags: [rules]
      summary: Report the copies between RSEs in the last hour and in the last six hours.
      description: One object for each pair of RSEs that has copies or a distance. Attempts are counted in periods of ten minutes.
      parameters:
        - *sourceRSE
        - *destinationRSE
        - {name: activity, in: query, schema: {type: string}}
        - name: group_by_rse_attribute
          in: query
          schema: {type: string}
          description: RSEs with the same value of this attribute count as one. Those without it are `UNKNOWN`.
        - {name: format, in: query, schema: {type: string}, description: 'With `panda`, one object with the links under `SOURCE:DESTINATION`.'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses:
        '200':
          description: The links. With `format=panda`, the type is `application/json`.
          content:
            application/x-json-stream: {schema: {$ref: '#/components/schemas/LinkMetrics'}}
            application/json:
              schema:
                oneOf:
                  - {type: array, items: {$ref: '#/components/schemas/LinkMetrics'}}
                  - {type: object, additionalProperties: {$ref: '#/components/schemas/LinkMetrics'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    PastRequest:
      type: object
      description: Fields that only Rucio's own movers know are null.
      additionalProperties: true
      required: [id, request_type, state, scope, name, dest_rse, rule_id, activity, retry_count, bytes, created_at, updated_at]
      properties:
        id: {type: string}
        previous_attempt_id: {type: [string, 'null']}
        request_type: {type: string, enum: [TRANSFER, STAGEIN]}
        state: {type: string, enum: [DONE, FAILED]}
        scope: {type: string}
        name: {type: string}
        dest_rse: {type: string}
        source_rse: {type: [string, 'null'], description: The nearest source.}
        rule_id: {type: [string, 'null']}
        account: {type: [string, 'null']}
        activity: {type: string}
        retry_count: {type: integer, description: The number of earlier failed attempts.}
        err_msg: {type: [string, 'null'], description: Why the mover has failed.}
        cause: {type: string, description: 'The cause of a failure: `no_source`, `refused`, `damaged`, `stalled`, `no_room` or `other`.'}
        bytes: {type: integer}
        created_at: {type: string, description: When the copy was requested.}
        updated_at: {type: string, description: When the attempt ended.}
    LinkMetrics:
      type: object
      required: [src_rse, dst_rse]
      properties:
        src_rse: {type: string}
        dst_rse: {type: string}
        distance: {type: integer}
        files: {type: object, additionalProperties: true, description: '`done` and `failed` by activity, and their totals.'}
        bytes: {type: object, additionalProperties: true}
    Request:
      type: object
      description: Fields that only Rucio's own movers know are null.
      additionalProperties: true
      required: [id, request_type, state, scope, name, dest_rse, rule_id, activity, priority, retry_count, bytes, attributes]
      properties:
        id: {type: string}
        request_type: {type: string, enum: [TRANSFER, STAGEIN]}
        state: {type: string, enum: [QUEUED, SUBMITTED]}
        scope: {type: string}
        name: {type: string}
        dest_rse: {type: string}
        source_rse: {type: [string, 'null'], description: The nearest source that the mover was given.}
        rule_id: {type: string}
        activity: {type: string}
        priority: {type: integer}
        retry_count: {type: integer, description: The number of failed attempts so far.}
        err_msg: {type: [string, 'null']}
        obstacle: {type: [string, 'null'], description: 'Why no mover makes the copy, for example because none can reach the source. Lists omit this field.'}
        bytes: {type: integer}
        attributes: {type: object}
