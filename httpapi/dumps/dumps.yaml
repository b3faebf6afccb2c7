paths:
  /dumps/files:
    get:
      tags: [system]
      summary: Every file with its replicas and datasets, as 'dapple import' reads them; for root and admins.
      description: All lines hold at the log index that X-Dapple-Index names. A list that ends cleanly is complete.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DumpedFile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dumps/replicas:
    get:
      tags: [system]
      summary: Every replica at some RSEs, in the format of Rucio's replica dumps; for root, admins and the movers of these RSEs.
      description: All lines hold at the log index that X-Dapple-Index names. A list that ends cleanly is complete.
        A page may have fewer lines than asked for, or none, although there are more.
        The columns are RSE, scope, name, Adler-32, size, creation date, path, update date and letter of the state, separated by tabs.
      parameters: [{name: rse_expression, in: query, schema: {type: string}, description: All RSEs if it is missing.},
        {$ref: '#/components/parameters/PageSize'}, {$ref: '#/components/parameters/After'},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: One replica a line., content: {text/tab-separated-values: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    DumpedFile:
      type: object
      required: [scope, name, bytes, replicas]
      properties:
        scope: {type: string}
        name: {type: string}
        bytes: {type: integer}
        adler32: {type: string}
        md5: {type: string}
        replicas:
          type: array
          items:
            type: object
            required: [rse, state]
            properties: {rse: {type: string}, state: {type: string}, pfn: {type: string}}
        datasets:
          type: array
          items: {type: object, required: [scope, name], properties: {scope: {type: string}, name: {type: string}}}
