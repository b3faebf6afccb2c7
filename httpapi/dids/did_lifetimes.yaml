paths:
  /dids/resurrect:
    post:
      tags: [dids]
      summary: Restore expired datasets and containers with their content.
      description: |-
        Requires root or an admin. Either all DIDs are restored, or none.

        - A restored DID has its former status, owner, content and metadata, but no lifetime and no rules. It returns to its former
          containers, if they still exist and no cycle results.
        - The request does not restore files or cancel their deletion, as `dapple did restore` does. A file in the trash returns to the
          dataset when the file is restored.
        - After the cluster setting `resurrect-window` has passed, or for a DID that never expired, the response is 404
          `DataIdentifierNotFound`.
        - If the name is in use again, the response is 409. Of two expired DIDs with the same name, the later one is restored.
        - If a DID has expired but has not been removed yet, the request only clears its lifetime.
        - A large collection is restored in steps, and the response waits until it is complete and visible. If the request fails midway,
          send it again.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/DIDName'}}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
