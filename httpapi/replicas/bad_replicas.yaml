paths:
  /replicas/bad:
    post:
      tags: [replicas]
      summary: Declare replicas bad.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Declaration'}}}
      responses:
        '201':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/NotDeclared'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /replicas/badreplicas:
    post:
      tags: [replicas]
      summary: Declare replicas bad.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Declaration'}}}
      responses:
        '201':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/NotDeclared'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /replicas/bad/dids:
    post:
      tags: [replicas]
      summary: Declare the replicas of DIDs at an RSE bad.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DeclarationOfDIDs'}}}
      responses:
        '201':
          description: The replicas that could not be declared.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /replicas/bad/pfns:
    post:
      tags: [replicas]
      summary: Declare PFNs bad, suspicious or temporarily unavailable.
      description: >-
        A PFN can also be a link from a list, a metalink or a redirect. The header `X-Dapple-Unmatched` says how many PFNs matched nothing.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DeclarationOfPFNs'}}}
      responses:
        '201':
          description: The request succeeded, even if no PFN names a replica.
          headers:
            X-Dapple-Unmatched: {schema: {type: integer}, description: 'The number of items in `pfns` that name no replica, or 0. They have changed no replica.'}
          content: {text/html: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
        '422': {$ref: '#/components/responses/Unprocessable'}
  /replicas/suspicious:
    post:
      tags: [replicas]
      summary: Declare replicas suspicious.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Declaration'}}}
      responses:
        '201':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/NotDeclared'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    get:
      tags: [replicas]
      summary: List the suspicious replicas.
      description: >-
        Each line says how often the replica was declared suspicious.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {name: rse_expression, in: query, schema: {type: string}}
        - {name: younger_than, in: query, schema: {type: string}}
        - {name: nattempts, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/SuspiciousReplica'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    Declaration:
      type: object
      properties:
        replicas:
          type: array
          description: >-
            Either PFNs, or objects with scope, name and rse or rse_id. The PFNs must have one scheme.
            They can be mixed with any links from lists, metalinks and redirects.
          items:
            type: [object, string]
            x-go-type: any
            required: [scope, name]
            properties: {scope: {type: string}, name: {type: string}, rse: {type: string}, rse_id: {type: string}}
            if: {not: {required: [rse_id]}}
            then: {required: [rse]}
          if: {contains: {type: string}}
          then: {items: {type: string}}
        pfns: {type: array, items: {type: string}}
        reason: {type: [string, 'null']}
        force: {type: [boolean, 'null']}
    DeclarationOfDIDs:
      type: object
      required: [rse]
      properties:
        rse: {type: string}
        dids: {type: array, items: {$ref: '#/components/schemas/DIDName'}}
        reason: {type: [string, 'null']}
    DeclarationOfPFNs:
      type: object
      required: [state]
      properties:
        pfns: {type: array, items: {type: string}}
        state: {type: string, enum: [BAD, SUSPICIOUS, TEMPORARY_UNAVAILABLE]}
        reason: {type: [string, 'null']}
        expires_at:
          type: [string, 'null']
          description: When a temporary unavailability ends.
      if: {properties: {state: {const: TEMPORARY_UNAVAILABLE}}}
      then: {required: [expires_at], properties: {expires_at: {type: string}}}
    NotDeclared:
      type: object
      additionalProperties: {type: array, items: {type: string}}
      description: The replicas that could not be declared, with the reasons, by RSE.
    SuspiciousReplica:
      type: object
      required: [scope, name, rse, rse_id, cnt, created_at]
      properties:
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        rse_id: {type: string}
        cnt: {type: integer}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
