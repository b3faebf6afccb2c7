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
  /dids/deletion_preview:
    post:
      tags: [dids]
      summary: Count the files that a deliberate deletion of collections would delete, and those that would stay.
      description: |-
        The request changes nothing, and checks no permission to delete. It assumes that your account deletes all the collections now,
        by a `lifetime` with `deliberate`. Each file is in the first group that applies. The request skips the files that it names.
      parameters:
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DIDNames'}}}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeletionPreview'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    DeletionPreview:
      type: object
      required: [foreign, shared, own_rules, permanent, special, cached, deleted, trashed, collections]
      description: |-
        - `foreign` files stay, because your account neither owns nor administers them.
        - `shared` files stay in another dataset.
        - `own_rules` has the files that stay because of a rule on the file itself.
        - `permanent` files have an original or a permanent replica, or outlive their rules.
        - `special` files are archives, or are withdrawn.
        - `cached` files are in a dataset with the metadata `purge_replicas=false`.
        - `deleted` files go to the trash, or are there already, and expire.
        - `trashed` files have already left the datasets for a trash that keeps them, and stay there. Only those that you may restore count. The node examines up to 10,000 entries in the datasets' scopes.
      properties:
        foreign: {$ref: '#/components/schemas/PreviewedFiles'}
        shared: {$ref: '#/components/schemas/PreviewedFiles'}
        own_rules: {$ref: '#/components/schemas/PreviewedFiles'}
        permanent: {$ref: '#/components/schemas/PreviewedFiles'}
        special: {$ref: '#/components/schemas/PreviewedFiles'}
        cached: {$ref: '#/components/schemas/PreviewedFiles'}
        deleted: {$ref: '#/components/schemas/PreviewedFiles'}
        trashed: {$ref: '#/components/schemas/PreviewedFiles'}
        collections: {type: integer, description: 'The datasets and containers that only leave a deleted container, and keep their files.'}
    PreviewedFiles:
      type: object
      required: [files, bytes, names, rses]
      properties:
        files: {type: integer}
        bytes: {type: integer}
        names: {type: array, items: {type: string}, description: 'The first 100 files, as SCOPE:NAME.'}
        rses: {type: array, items: {type: string}, description: The RSEs that have copies of the files.}
