paths:
  /ping:
    get:
      tags: [system]
      summary: Get the version.
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Version'}}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /healthz:
    get:
      tags: [system]
      summary: Check that the node is alive.
      responses:
        '200':
          description: The node is alive.
          content:
            text/html: {schema: {type: string}}
            application/json: {schema: {type: [string, number, boolean, object, array, 'null']}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /readyz:
    get:
      tags: [system]
      summary: Check that the node is ready to serve reads and writes.
      description: >-
        The response is 200 if there is a leader, this node's clock is right, and the node has applied all writes that the leader had
        committed at the time of the request. Otherwise it is 503, with the reason. The body has a line for each member that the leader
        cannot reach.
      responses:
        '200':
          description: The node is ready.
          content:
            text/html: {schema: {type: string}}
            application/json: {schema: {type: [string, number, boolean, object, array, 'null']}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /metrics:
    get:
      tags: [system]
      summary: Get metrics for Prometheus.
      responses:
        '200': {description: The metrics., content: {text/plain: {schema: {type: string}}}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
components:
  schemas:
    Version: {type: object, required: [version], properties: {version: {type: string}}}
