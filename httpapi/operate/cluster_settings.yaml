paths:
  /cluster/settings:
    get:
      tags: [system]
      summary: List the cluster settings that differ from their defaults, by name.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: The result., content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /cluster/settings/{setting}:
    get:
      tags: [system]
      summary: Get one cluster setting, or null if it has its default value.
      parameters: [{name: setting, in: path, required: true, schema: {type: string}}, {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: The result., content: {application/json: {schema: {type: object, additionalProperties: {type: [string, 'null']}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [system]
      summary: Change a cluster setting. Requires root.
      description: >-
        The response is 503 while a member runs a version without cluster settings, and 409 if you change a path algorithm that RSEs use.
        To end `pause-deletions` in a restored or recovered cluster, send `original_ended`. Otherwise the response is 409.
      parameters: [{name: setting, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [value]
              properties:
                value: {type: string}
                original_ended: &ended {type: boolean, description: 'Confirms that the original of this restored cluster has ended, because both share the storage.'}
      responses:
        '200': {description: The setting was changed., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    delete:
      tags: [system]
      summary: Reset a cluster setting to its default value. Requires root.
      description: >-
        The response is 503 while a member runs a version without cluster settings, and 409 if you change a path algorithm that RSEs use.
        To end `pause-deletions` in a restored or recovered cluster, send `original_ended`. Otherwise the response is 409.
      parameters: [{name: setting, in: path, required: true, schema: {type: string}}]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {original_ended: *ended}}}}
      responses:
        '200': {description: The setting has its default value., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
