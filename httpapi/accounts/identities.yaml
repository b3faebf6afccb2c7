paths:
  /accounts/{account}/identities:
    get:
      tags: [accounts]
      summary: List the identities of an account.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: account_status, in: query, schema: {type: string}, description: 'With SUSPENDED, the route also works for a suspended account.'}
        - {name: long, in: query, schema: {type: string}, description: 'If true, each line says whether this account is the identity''s default account.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Identity'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [accounts]
      summary: Let an identity log in to an account.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: account, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewIdentity'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
    delete:
      tags: [accounts]
      summary: Remove an identity from an account.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: account, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/IdentityName'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /identities/{account}/userpass:
    put:
      tags: [accounts]
      summary: Let the user name and password in the headers log in to an account.
      description: >-
        A user name has one password for all its accounts. An existing user name with a different password gets 409 `Duplicate`.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: X-Rucio-Username, in: header, required: true, schema: {type: string}}
        - {name: X-Rucio-Password, in: header, required: true, schema: {type: string}}
        - {name: X-Rucio-Email, in: header, required: true, schema: {type: string}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
  /identities/{account}/x509:
    put:
      tags: [accounts]
      summary: Let the request's client certificate log in to an account. Send the certificate holder's email address in `X-Rucio-Email`.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: X-Rucio-Email, in: header, required: true, schema: {type: string}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
  /identities/{identity}/{type}/accounts:
    get:
      tags: [accounts]
      summary: List the accounts of an identity.
      parameters:
        - {name: identity, in: path, required: true, schema: {type: string}}
        - {name: type, in: path, required: true, schema: {$ref: '#/components/schemas/IdentityType'}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /identities/accounts:
    get:
      tags: [accounts]
      summary: List the accounts of the identity given by the query parameters `identity_key` and `type`.
      parameters:
        - {name: identity_key, in: query, required: true, schema: {type: string}}
        - {name: type, in: query, required: true, schema: {$ref: '#/components/schemas/IdentityType'}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    IdentityType: {type: string, enum: [X509, USERPASS, OIDC, GSS, SSH, SAML, x509, userpass, oidc, gss, ssh, saml]}
    IdentityName:
      type: object
      required: [identity, authtype]
      properties: {identity: {type: string}, authtype: {$ref: '#/components/schemas/IdentityType'}}
    NewIdentity:
      type: object
      required: [identity, authtype, email]
      properties:
        identity: {type: string}
        authtype: {$ref: '#/components/schemas/IdentityType'}
        email: {type: string}
        password: {type: [string, 'null'], description: An identity of the type USERPASS needs one.}
        default: {type: [boolean, 'null']}
      if: {properties: {authtype: {enum: [USERPASS, userpass]}}}
      then: {required: [password], properties: {password: {type: string}}}
    Identity:
      type: object
      required: [type, identity, email]
      properties: {type: {type: string}, identity: {type: string}, email: {type: [string, 'null']}, default: {type: boolean}}
      additionalProperties: false
