paths:
  /replicas/{scope}/{name}:
    get:
      tags: [replicas]
      summary: List the replicas of a DID.
      description: >-
        The DID is a file, dataset, container or archive. The parameter `limit` is the maximum number of PFNs per file. POST
        `/replicas/list` describes the values of `sort`. In every order, the PFNs at an RSE that is closed for reading come last.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: The name can contain slashes, either plain or as %2F.
        - {name: schemes, in: query, schema: {type: string}}
        - {name: select, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: string}}
        - {name: versions, in: query, schema: {type: string}, description: true adds the versions of the replicas.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line, or a metalink.
          content:
            application/x-json-stream: {schema: {$ref: '#/components/schemas/Replica'}}
            application/metalink4+xml: {schema: {type: string}}
            application/vnd.dapple.replicas+protobuf: {schema: {type: string, format: binary}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/list:
    post:
      tags: [replicas]
      summary: List the replicas of several DIDs.
      description: |-
        A DID that the request names twice is listed once. The parameter `limit` is the maximum number of PFNs per file. `nrandom` can be up
        to `--max-items`. If all DIDs are unknown, the response is 404. With the option `dapple/empty_list_for_unknown_dids` of `/config`,
        it is an empty list, except in the binary format.

        PFNs of the domain `lan` come first, and PFNs without a known location or distance come last. With a null `domain`, an RSE uses
        `lan` if its attribute `site` equals the client's site. The node ignores `ip` and `fqdn` in `client_location`. `sort` sets the order
        of a file's PFNs:

        - `geoip`, the default: nearest to the client first. The client's position comes from
          `client_location`, or else the first address in `X-Forwarded-For`, or else the connection. An RSE's position comes from its
          `latitude` and `longitude`, or else its host name. The node resolves host names for at most one second per list, and caches the
          results for an hour. Without `--geoip-database`, only coordinates count, and only if the request names this order. Without
          positions, the order is by domain, then protocol priority, then alphabetical.
        - `distance`, `closeness` or `custom_table`: by the configured distance to the nearest RSE at the client's `site`, shortest first.
        - `random`: in random order.

        Unless `resolve_archives` is false, a file inside an archive also has the replicas of that archive. Their PFNs have the parameter
        `xrdcl.unzip=NAME`, and their `domain` is `zip`. The field `client_extract` tells the client to unpack the archive, and is true
        unless the protocol is `root`.

        Signed PFNs are valid for `signature_lifetime` seconds, at most 3,600. The default is the option `credentials/signature_lifetime`,
        or else 600. For a binary list, the default is 0. A value of 0 or less leaves the PFNs unsigned.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {name: limit, in: query, schema: {type: string}}
        - {name: select, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: versions, in: query, schema: {type: string}, description: true adds the versions of the replicas.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaQuery'}}}
      responses:
        '200':
          description: One JSON value per line, or a metalink.
          content:
            application/x-json-stream: {schema: {$ref: '#/components/schemas/Replica'}}
            application/metalink4+xml: {schema: {type: string}}
            application/vnd.dapple.replicas+protobuf: {schema: {type: string, format: binary}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '413': {$ref: '#/components/responses/TooLarge'}
components:
  schemas:
    ReplicaQuery:
      type: object
      properties:
        dids: {type: array, items: {$ref: '#/components/schemas/DIDName'}}
        schemes:
          type: [array, string, 'null']
          items: {type: string}
          description: The schemes of the PFNs to show, as a list or as a comma-separated string.
        rse_expression: {type: [string, 'null']}
        all_states: {type: [boolean, 'null'], description: Lists replicas in any state.}
        ignore_availability:
          type: [boolean, 'null']
          description: Lists replicas at RSEs that are not available for reading too.
        client_location:
          type: [object, 'null']
          properties:
            site: {type: [string, 'null']}
            latitude: {type: [number, 'null'], minimum: -90, maximum: 90, description: The node also accepts the number as a string.}
            longitude: {type: [number, 'null'], minimum: -180, maximum: 180, description: The node also accepts the number as a string.}
          description: The client's location. Its keys ip and fqdn are ignored.
        domain:
          type: [string, 'null']
          enum: [wan, lan, all, null]
          description: wan, lan or all. With null, RSEs at the client's site use lan, and all others use wan.
        sort: {type: [string, 'null'], pattern: '^(geoip|distance|closeness|custom_table|random)$', example: geoip}
        nrandom:
          type: [integer, 'null']
          minimum: 0
          description: Returns this many files, chosen at random.
        resolve_archives: {type: [boolean, 'null'], description: Also lists the replicas of archives that contain the files.}
        resolve_parents: {type: [boolean, 'null'], description: Adds the collections above each file.}
        versions: {type: [boolean, 'null'], description: Adds the versions of the replicas.}
        verdicts: {type: [boolean, 'null'], description: Adds whether each replica is a good copy.}
        keepers: {type: [boolean, 'null'], description: 'Adds which rules keep the copies of each file, and until when. A metalink lacks them.'}
        times: {type: [boolean, 'null'], description: Adds the time of each replica's last change.}
        updated_after:
          type: [string, number, 'null']
          description: Leaves out replicas that were changed before this time.
        signature_lifetime:
          type: [integer, 'null']
          description: |
            The lifetime in seconds of signed `https` PFNs at RSEs with the attribute `sign_url`, if the account may sign there.
            The default is 600, and 0 for the binary list. More than 3600 counts as 3600, and 0 or less leaves the PFNs unsigned.
    Replica:
      type: object
      description: A file with its replicas.
      required: [scope, name, bytes, md5, adler32, pfns, rses, states]
      properties:
        scope: {type: string}
        name: {type: string}
        bytes: {type: integer, description: A size in bytes., minimum: 0}
        md5: {type: [string, 'null']}
        sha256: {type: string, description: Present only if the file has a SHA-256.}
        adler32: {type: [string, 'null']}
        pfns:
          type: object
          additionalProperties:
            type: object
            required: [rse_id, rse, type, volatile, domain, priority, client_extract]
            properties:
              rse_id: {type: string}
              rse: {type: string}
              type: {type: string}
              volatile: {type: boolean}
              domain: {type: string, enum: [lan, wan, zip]}
              priority: {type: integer}
              client_extract: {type: boolean}
            additionalProperties: false
          description: The details of each PFN, such as its RSE and priority.
        rses:
          type: object
          additionalProperties: {type: array, items: {type: string}}
          description: The PFNs by RSE.
        states:
          type: object
          additionalProperties:
            type: string
            description: A state of a replica.
            enum: [AVAILABLE, UNAVAILABLE, COPYING, BEING_DELETED, BAD, TEMPORARY_UNAVAILABLE]
          description: The state by RSE.
        versions:
          type: object
          additionalProperties: {type: integer}
          description: The version at each RSE, if the request asked for `versions`.
        verdicts:
          type: object
          additionalProperties: {type: string, enum: [good, unvouched, unavailable, changed, closed, away, suspect]}
          description: Whether the replica at each RSE is a good copy, or else why not, if the request asked for `verdicts`.
        keepers:
          type: object
          description: What keeps the copies of the file, if the request asked for `keepers`.
          required: [rules, originals]
          properties:
            rules:
              type: array
              description: The rules that cover the file or lock one of its replicas, the oldest first.
              items:
                type: object
                required: [id, account, state, copies, rses, trusted, until]
                properties:
                  id: {type: string, description: 'Empty, like `account`, if the rule is hidden from your confined account. Such a rule is described only by its locks on the file.'}
                  account: {type: string}
                  state: {type: string}
                  copies: {type: integer}
                  rses: {type: array, items: {type: string}, description: 'The RSEs at which the rule locks a replica of the file, in any state.'}
                  trusted: {type: boolean, description: 'Whether the rule belongs to you, to an administrator, or to the owner of the file or its scope.'}
                  until:
                    type: [string, 'null']
                    description: The time from which the rule may stop keeping the file, or null for never. The lifetimes of the rule,
                      of the file, and of the collections between them all count.
            originals:
              type: object
              additionalProperties: {type: string}
              description: The application whose original each RSE has. Originals with a tombstone or without data are left out.
            outlives_rules:
              type: boolean
              description: Present if movers keep the file's last good copy, even without a rule or an original.
        updated_at:
          type: object
          additionalProperties: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
          description: The time of the replica's last change at each RSE, if the request asked for `times`.
        edits_count_from:
          type: object
          additionalProperties: {type: integer}
          description: With `times`, the microseconds since 1970 after which a modified file counts as changed at each RSE, or 0 for never.
        parents: {type: array, items: {type: string}, description: 'The collections above the file, as `scope:name`.'}
      additionalProperties: false
