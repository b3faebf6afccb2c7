paths:
  /cluster/backup:
    get:
      tags: [system]
      summary: Stream a backup of the whole catalogue from this node. Requires root or an admin.
      description: >-
        The backup has the state at the log index in `X-Dapple-Index`, including password hashes and signing keys. `dapple cluster verify`
        detects an incomplete backup. A node makes one backup at a time. Further requests get 503.
        Without a majority, only `consistency=local` gets a backup, whatever the default of the node is.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: The backup., content: {application/vnd.dapple.backup: {schema: {type: string, format: binary}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
