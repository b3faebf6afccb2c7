paths:
  /replicas/{scope}/{name}:
    get:
      tags: [replicas]
      summary: The replicas of a DID.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {name: scope, in: path, required: true, schema: {type: string}}
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: May hold slashes, plain or as %2F.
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
          description: One JSON value a line, or a metalink.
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
      summary: The replicas of many DIDs.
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
          description: One JSON value a line, or a metalink.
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
          type: [string, number, boolean, object, array, 'null']
          description: Schemes of the PFNs to show, a list, or a text with commas.
        rse_expression: {type: [string, 'null']}
        all_states: {type: [boolean, 'null'], description: Lists replicas in any state.}
        ignore_availability:
          type: [boolean, 'null']
          description: Lists replicas at RSEs that are not available for reading too.
        client_location:
          type: [string, number, boolean, object, array, 'null']
          description: 'Where the client is: an object with ip, fqdn, site, latitude and longitude.'
        domain:
          type: [string, 'null']
          enum: [wan, lan, all, null]
          description: wan, lan or all; null for LAN at the site of the client and WAN elsewhere.
        sort: {type: [string, 'null'], description: 'geoip, distance, closeness or random.'}
        nrandom:
          type: [string, number, boolean, object, array, 'null']
          description: How many files to pick by chance.
        resolve_archives: {type: [boolean, 'null'], description: Lists the archives that files are in too.}
        resolve_parents: {type: [boolean, 'null'], description: Adds the collections above each file.}
        versions: {type: [boolean, 'null'], description: Adds the versions of the replicas.}
        times: {type: [boolean, 'null'], description: Adds when the replicas were last changed.}
        updated_after:
          type: [string, number, boolean, object, array, 'null']
          description: Leaves out replicas that were changed before this time.
        signature_lifetime:
          type: [string, number, boolean, object, array, 'null']
          description: |
            Seconds for which the signatures of `https` PFNs at RSEs with the attribute `sign_url` last, if the account may sign there.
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
          description: 'By PFN: where it leads.'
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
          description: The version by RSE, where versions were asked for.
        updated_at:
          type: object
          additionalProperties: {type: string, description: 'A time, `Sat, 01 Jan 2026 10:00:00 UTC`.'}
          description: When the replica last changed, by RSE, where times were asked for.
        parents: {type: array, items: {type: string}, description: '`scope:name` of the collections above.'}
      additionalProperties: false
