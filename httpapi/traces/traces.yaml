paths:
  /traces:
    post:
      tags: [traces]
      summary: Send traces, which are a client's reports of its uploads and downloads.
      description: |-
        A few seconds after a trace arrives, the node updates the time at which the replica and its datasets were last read. The request
        needs no token, and does not wait for the update. An overloaded node drops traces. Fields that are missing or have another type
        cause no error.

        The body is one object, or a list of up to 1,000. The types `download` and `touch`, and those that begin with `get` or `sm_get`,
        count as reads. Within 10 seconds, a read updates `accessed_at` of the file, of up to 10 of its datasets, and of its replica at the
        RSE in `remoteSite`. Each time is updated at most once per minute. Movers that free space delete the least recently read replicas
        first.

        With `--trace-file`, the node writes each trace to a file, and adds `traceIp`, `traceTimeentry`, `traceTimeentryUnix` and `traceId`.

        A node accepts up to 20,000 traces per 10 seconds, at most 5,000 of them from one source address. `dapple_traces_dropped_total`
        counts dropped traces, lines of the file, and updates.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - {$ref: '#/components/schemas/Trace'}
                - {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/Trace'}}
      responses:
        '201': {description: The report was accepted., content: {application/octet-stream: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
components:
  schemas:
    Trace:
      type: object
      additionalProperties: true
      properties:
        eventType:
          type: string
          pattern: '^(touch|upload|download|(get|put)(_sm|_sm_a)?|sm_(get|put)(_a)?|sfo2eos)$'
          description: '`download`, `touch` and the types that begin with `get` or `sm_get` count as reads. `upload` and `put` do not.'
        scope: {type: string}
        filename: {type: string}
        remoteSite: {type: string, description: 'The RSE that was read, or several RSEs separated by commas.'}
        datasetScope: {type: [string, 'null'], description: The scope of the dataset that a `touch` refers to.}
        dataset: {type: [string, 'null']}
