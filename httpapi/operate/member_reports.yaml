paths:
  /cluster/top:
    get:
      tags: [system]
      summary: Get the accounts and routes that have caused the most load in the last minute, on all members. Requires root or an admin.
      description: >-
        The node asks every member, and needs no leader. The lists have the most time first, and omit probes. The account `(no login)` has the
        logins, and the requests without a valid token. If a member has seen over 1,000 pairs of account and route, it sums up the least busy as the account `(others)`.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/ClusterTop'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /cluster/debug:
    get:
      tags: [system]
      summary: Get an archive for a bug report, with the state of every member that responds. Requires the login of root or an admin.
      description: >-
        The gzipped tar archive has each member's status, metrics, settings, load, recent warnings, and profiles of goroutines, heap and CPU.
        Its `summary.json` names the members that were missed. It has no password, key or token, but names accounts and files.
        The request needs no leader, and takes up to 20 s. Concurrent requests at one node get the same archive. API keys cannot use it.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200': {description: The archive., content: {application/gzip: {schema: {type: string, format: binary}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    ClusterTop:
      type: object
      required: [accounts, routes, members, missed]
      properties:
        accounts: {type: array, items: {$ref: '#/components/schemas/Load'}}
        routes: {type: array, items: {$ref: '#/components/schemas/Load'}}
        members: {type: array, items: {$ref: '#/components/schemas/Load'}}
        missed: {type: array, description: The members whose requests the lists lack., items: {$ref: '#/components/schemas/MissedMember'}}
    Load:
      type: object
      required: [name, requests, failed, client_errors, running, seconds, busiest]
      properties:
        name: {type: string, description: 'The account, the method and path template of the route, or the member.'}
        requests: {type: integer, description: Finished requests.}
        failed: {type: integer, description: Requests that failed through a fault of the cluster.}
        client_errors: {type: integer, description: 'Mistakes of clients, and requests of a client that exceeded its share.'}
        running: {type: integer, description: Requests that have not finished.}
        seconds: {type: number, description: 'The time of finished and running requests, without their waits for clients and for events.'}
        bytes: {type: integer, description: 'The size of the bodies of finished requests and their responses, as they were transferred.'}
        busiest: {type: string, description: 'For an account, the route with the most time. For a route or a member, the account with the most time.'}
    MissedMember:
      type: object
      required: [name, reason]
      properties:
        name: {type: string}
        reason: {type: string}
