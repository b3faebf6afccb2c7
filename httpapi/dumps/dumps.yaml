paths:
  /dumps/files:
    get:
      tags: [system]
      summary: Dump every file with its replicas and datasets, in the format of `dapple import`. Requires root, an admin, a reader or an application.
      description: All lines show the catalogue at the log index in `X-Dapple-Index`. A list that ends cleanly is complete.
        An application gets the files of its own scopes, and the response header `X-Dapple-Partial`.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/DumpedFile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dumps/replicas:
    get:
      tags: [system]
      summary: Dump the replicas at some RSEs, in the format of Rucio's replica dumps. Requires root, an admin, a reader or a mover of these RSEs.
      description: All lines show the catalogue at the log index in `X-Dapple-Index`. A list that ends cleanly is complete. A page can be short or empty
        even if more pages follow. Tabs separate the columns, which are RSE, scope, name, Adler-32, size, creation date, path, update date and
        state letter. An application gets the replicas of its own scopes, and the response header `X-Dapple-Partial`.
      parameters: [{name: rse_expression, in: query, schema: {type: string}, description: An RSE expression. The default is all RSEs.},
        {name: path, in: query, schema: {type: string}, description: 'Selects the replicas that have this path, or lie in this folder.
          It needs one non-deterministic RSE, and cannot be combined with pages.'},
        {$ref: '#/components/parameters/PageSize'}, {$ref: '#/components/parameters/After'},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: One replica per line., content: {text/tab-separated-values: {schema: {type: string}}}}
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
        sha256: {type: string}
        replicas:
          type: array
          items:
            type: object
            required: [rse, state]
            properties: {rse: {type: string}, state: {type: string}, pfn: {type: string}}
        datasets:
          type: array
          items: {type: object, required: [scope, name], properties: {scope: {type: string}, name: {type: string}}}
