paths:
  /replicas/{scope}:
    get:
      tags: [replicas]
      summary: Always fails, because the path has no DID name.
      parameters: [{name: scope, in: path, required: true, schema: {type: string}},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas:
    post:
      tags: [replicas]
      summary: Register replicas.
      description: |-
        All replicas are at one RSE. Unknown files get a DID. With `on_error=report`, the valid items are registered in one atomic write.

        Registering an existing replica gets 201 and changes nothing. It gets 409 if the replica has another PFN, or is not `AVAILABLE`
        although that is the item's stated or default state. It also gets 409 if the item's `tombstone` is later than the replica's.
        With `on_error=report`, the item gets 201 with `path_kept`, `state_kept` or `tombstone_kept` instead.
        To change the path or the state, send PUT `/replicas`. To change the tombstone, send PUT `/replicas/tombstone`.

        An item gets 400 if its PFN would lose a query, such as `?versionId=1`, that is not only a signature. At a deterministic RSE, it gets
        409 if it has a `path` other than the computed one. The header `X-Dapple-Ignored-Parameters` names each key that had no effect in at
        least one item.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: on_error
          in: query
          schema: {type: string}
          description: With `fail`, either all files are registered or none. With `report`, the valid files are registered, and the response has a status for
            each file.
        - name: versions
          in: query
          schema: {type: boolean}
          description: If true, the response lists each item with the version that its replica has after the write.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewReplicas'}}}
      responses:
        '201':
          description: The request succeeded.
          content:
            text/html: {schema: {type: string}}
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AddedReplica'}}
        '207':
          description: Some files were refused. With `on_error=report`, the status 201 has the same list.
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AddedReplica'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/OtherVersions'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    put:
      tags: [replicas]
      summary: Change the states of replicas.
      description: |-
        A change to `AVAILABLE` gets 409 if its size, checksum or PFN contradicts the catalogue. A change to another
        state ignores these. The header `X-Dapple-Ignored-Parameters` names each key that had no effect in at least one item.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: versions
          in: query
          schema: {type: boolean}
          description: If true, the response lists each item with the version that its replica has after the write.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaStateChanges'}}}
      responses:
        '200':
          description: The request succeeded.
          content:
            text/html: {schema: {type: string}}
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AddedReplica'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/OtherVersions'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    delete:
      tags: [replicas]
      summary: Delete replicas from the catalogue.
      description: |-
        In a catalogued folder, a request with an `Idempotency-Key` gets 400 if it has Go's default `User-Agent` and lacks `gone`.
        An item gets 409 if its size, checksum or PFN contradicts the catalogue.
        The header `X-Dapple-Ignored-Parameters` names each key that had no effect in at least one item.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: keep_copies
          in: query
          schema: {type: integer, minimum: 0, maximum: 1000}
          description: An item gets 412 unless this many RSEs will still have a good copy of its file. Replicas with the same URL count once, and not at all if the deleted replica has that URL.
            A copy with a tombstone counts only at an RSE that keeps last copies.
        - name: on_error
          in: query
          schema: {type: string}
          description: With `fail`, either all replicas are deleted or none. With `report`, refused files are skipped, and the response has a status for
            each file.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaNames'}}}
      responses:
        '200':
          description: The request succeeded.
          content:
            text/html: {schema: {type: string}}
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AddedReplica'}}
        '207':
          description: Some files were refused. With `on_error=report`, the status 200 has the same list.
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AddedReplica'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/OtherVersions'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /replicas/tombstone:
    post:
      tags: [replicas]
      summary: Mark replicas for deletion.
      description: Movers may delete them at once. A `tombstone` that is not a past time gets 400, because only PUT sets a time or removes a tombstone.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicasAt'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '423': {$ref: '#/components/responses/Locked'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    put:
      tags: [replicas]
      summary: Set or remove the tombstone of unlocked replicas, which is the earliest time at which they may be deleted.
      description: |-
        Administrators can send it. An application can change the tombstones of its scopes'
        replicas. It can postpone or remove a tombstone only if it has registered the replica.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Tombstones'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '423': {$ref: '#/components/responses/Locked'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /replicas/dids:
    post:
      tags: [replicas]
      summary: Find the DIDs of PFNs.
      description: A PFN can also be a link from a list, a metalink or a redirect. Each line has the text that you sent. Unknown PFNs have no line. A confined account gets 401 unless it can read the files of all PFNs.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PFNs'}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/PFNMatch'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
  /replicas/getdidsfromreplicas:
    post:
      tags: [replicas]
      summary: Find the DIDs of PFNs.
      description: A PFN can also be a link from a list, a metalink or a redirect. Each line has the text that you sent. Unknown PFNs have no line.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PFNs'}}}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/PFNMatch'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
components:
  schemas:
    Tombstones:
      type: object
      properties:
        replicas:
          type: array
          items:
            type: object
            required: [scope, name, rse, tombstone]
            properties:
              scope: {type: string}
              name: {type: string}
              rse: {type: string}
              tombstone: {type: [string, 'null'], description: 'A time, or null for none. The beginning of 1970 means at once.'}
    ReplicasAt:
      type: object
      properties:
        deliberate: {type: [boolean, 'null'], description: 'States the deliberate deletion of each file that is in no dataset, and whose replicas are then all obsolete. Its last copies expire from the trash.'}
        replicas:
          type: array
          items:
            type: object
            required: [scope, name, rse]
            properties: {scope: {type: string}, name: {type: string}, rse: {type: string}}
    NewFile:
      type: object
      description: A file to register. For an optional field other than `if_version`, null counts as absent.
      required: [scope, name, bytes]
      properties:
        scope: {type: string}
        name: {type: string}
        bytes: {type: integer, description: A size in bytes., minimum: 0}
        type: {$ref: '#/components/schemas/TypeHint'}
        adler32: {type: [string, 'null'], pattern: '^[a-fA-F0-9]{8}$', example: 0cc737eb}
        md5: {type: [string, 'null'], pattern: '^[a-fA-F0-9]{32}$', example: d41d8cd98f00b204e9800998ecf8427e}
        sha256: {type: [string, 'null'], pattern: '^[a-fA-F0-9]{64}$', description: 'It is not the metadata key `sha256`.'}
        pfn: {type: [string, 'null'], description: 'Needed at an RSE that is not deterministic. It is literal text, but a signature is removed.'}
        meta:
          type: [object, 'null']
          description: The metadata of a new file. Admins can also set `created_at` and `updated_at`, for data that is older than the cluster. `created_at`
            applies to the replica too.
        state: {$ref: '#/components/schemas/StateName'}
        rules: {type: array, items: {type: object}, description: 'It has no effect, as in Rucio.'}
        tombstone:
          type: [string, 'null']
          description: When a new replica may be deleted. An existing replica keeps its tombstone, and a later one gets 409.
        replace:
          type: [boolean, 'null']
          description: The RSE now holds new content under this name. The file gets the size and the checksums of the item, and its other replicas become
            trash entries. If the file has this content already, the replica only gets a new version.
        if_version:
          type: integer
          minimum: 1
          description: With `replace`, the version that the replica at this RSE had before you overwrote its file. The request gets 412 if the replica no
            longer exists, or if it has another version and other content.
        set_meta:
          type: [object, 'null']
          description: Instead of `meta`, metadata to set in the same write, also on a known file. Other keys stay. It has the permissions, limits and
            events of any change of metadata. If the file keeps its content, the item needs its MD5 or SHA-256, or its Adler-32 if it has no other
            checksum, and an existing replica needs no `pfn`.
      dependentRequired: {if_version: [replace]}
      additionalProperties: false
    NewReplicas:
      type: object
      required: [rse, files]
      properties:
        rse: {type: string}
        files: {type: array, minItems: 1, items: {$ref: '#/components/schemas/NewFile'}}
        ignore_availability: {type: boolean}
    AddedReplica:
      type: object
      description: The result for one item of a write to replicas.
      required: [scope, name, status]
      properties:
        scope: {type: string}
        name: {type: string}
        status: {type: integer, description: The status that a request with only this item would have received.}
        version: {type: integer, description: 'With `versions`, the version of the replica after the write. A refused item has none.'}
        tombstone_kept: {type: boolean, description: 'Present if the replica already existed, and kept a tombstone other than the requested one. The default is none.'}
        path_kept: {type: boolean, description: 'Present if the replica already existed, and kept its path instead of taking the PFN''s path.'}
        state_kept: {type: boolean, description: 'Present if the replica already existed, and kept a state other than the requested one. The default is `AVAILABLE`.'}
        meta_kept: {type: boolean, description: 'Present if the file already existed, and lacks a value of `meta`. Only `set_meta` changes its metadata.'}
        ExceptionClass: {type: string}
        ExceptionMessage: {type: string, description: 'After 100 refusals, it is cut to 120 bytes.'}
      additionalProperties: false
    ReplicaStateChanges:
      type: object
      required: [rse, files]
      properties:
        rse: {type: string}
        files:
          type: array
          items:
            type: object
            required: [scope, name, state]
            properties:
              scope: {type: string}
              name: {type: string}
              state: {$ref: '#/components/schemas/StateName'}
              path: {type: string, description: "At a non-deterministic RSE, the replica's new path: the part of its URL after the protocol's prefix. A whole URL is refused. At a deterministic RSE, a path other than the computed one gets 409."}
              pfn: {type: string, description: 'It is compared like `adler32`, with the old and the new path. Any URL that the API gives out for the replica matches. To change the URL, send `path`.'}
              bytes: {type: integer, minimum: 0, description: It is compared like `adler32`.}
              tombstone: {type: [string, 'null'], description: "It changes nothing, and is refused if it is later than the replica's. Use PUT `/replicas/tombstone`."}
              meta: {type: object, description: It has no effect.}
              adler32: {type: string, pattern: '^[a-fA-F0-9]{8}$', description: A checksum of the stored file. A change to `AVAILABLE` is refused if it differs from the registered one.}
              md5: {type: string, pattern: '^[a-fA-F0-9]{32}$', description: It is compared like `adler32`.}
              sha256: {type: string, pattern: '^[a-fA-F0-9]{64}$', description: It is compared like `adler32`.}
              if_version: {type: integer, minimum: 1, description: The version that the replica must have.}
            additionalProperties: false
    ReplicaNames:
      type: object
      required: [rse, files]
      properties:
        deliberate: {type: [boolean, 'null'], description: 'States the deliberate deletion of each file that you own or administer, that is in no dataset, and whose other replicas are all obsolete. Its last copies expire from the trash.'}
        gone: {type: [boolean, 'null'], description: 'States that the stored files no longer exist, so that `dapple replica restore` never registers these replicas again.'}
        rse: {type: string}
        files:
          type: array
          items:
            type: object
            required: [scope, name]
            properties:
              scope: {type: string}
              name: {type: string}
              bytes: {type: integer, minimum: 0, description: The replica is not deleted if the file has another size.}
              adler32: {$ref: '#/components/schemas/Adler32'}
              md5: {$ref: '#/components/schemas/MD5'}
              sha256: {$ref: '#/components/schemas/SHA256'}
              pfn: {type: string, description: The replica is not deleted if it has another URL. Any URL that the API gives out for the replica matches.}
              if_version: {type: integer, minimum: 1, description: The version that the replica must have.}
            additionalProperties: false
        ignore_availability: {type: boolean}
    PFNs:
      type: object
      required: [pfns, rse]
      properties: {pfns: {type: array, items: {type: string}}, rse: {type: [string, 'null'], description: Null searches all RSEs.}}
    PFNMatch:
      type: object
      additionalProperties:
        type: object
        required: [scope, name]
        properties: {scope: {type: string}, name: {type: string}}
        additionalProperties: false
      description: One PFN with its DID.
