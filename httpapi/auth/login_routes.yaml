paths:
  /auth/userpass:
    get:
      tags: [auth]
      summary: Log in with `X-Rucio-Username` and `X-Rucio-Password`.
      parameters:
        - {name: X-Rucio-Username, in: header, schema: {type: string}}
        - {name: X-Rucio-Password, in: header, schema: {type: string, format: password}}
        - {name: X-Rucio-Account, in: header, schema: {type: string}, description: Needed if the user has several accounts and no default.}
      responses:
        '200':
          description: The token is in `X-Rucio-Auth-Token`, its end in `X-Rucio-Auth-Token-Expires`, the account in `X-Rucio-Auth-Account`.
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509:
    get:
      tags: [auth]
      summary: Log in with a client certificate.
      responses:
        '200':
          description: The token is in `X-Rucio-Auth-Token`, its end in `X-Rucio-Auth-Token-Expires`, the account in `X-Rucio-Auth-Account`.
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509/webui:
    get:
      tags: [auth]
      summary: The same as `/auth/x509`.
      responses:
        '200':
          description: The token is in `X-Rucio-Auth-Token`, its end in `X-Rucio-Auth-Token-Expires`, the account in `X-Rucio-Auth-Account`.
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509_proxy:
    get:
      tags: [auth]
      summary: The same as `/auth/x509`, which takes proxy certificates too.
      responses:
        '200':
          description: The token is in `X-Rucio-Auth-Token`, its end in `X-Rucio-Auth-Token-Expires`, the account in `X-Rucio-Auth-Account`.
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc:
    get:
      tags: [auth]
      summary: Begin a login at an OpenID Connect issuer, with a browser.
      parameters:
        - {name: X-Rucio-Client-Authorize-Issuer, in: header, schema: {type: string}, description: 'The name of the issuer, the first one by default.'}
        - {name: X-Rucio-Client-Authorize-Polling, in: header, schema: {type: string}, description: '`True` if the client asks until the user has logged in. Otherwise the user gets a code for it.'}
        - {name: X-Dapple-Console, in: header, schema: {type: string}, description: The page of the web console that the login is for.}
      responses:
        '200':
          description: '`X-Rucio-OIDC-Auth-URL` is the address for the browser of the user. It is valid for 5 minutes.'
          content: {application/octet-stream: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_redirect:
    get:
      tags: [auth]
      summary: Go on with a login at an issuer. The query is the one of the address from `/auth/oidc`, or the code that the user got.
      parameters:
        - {name: X-Rucio-Client-Fetch-Token, in: header, schema: {type: string}, description: '`True` for the token. Otherwise the answer is for a browser.'}
      responses:
        '200':
          description: The token, as from `/auth/userpass`, or a page that asks the user whether to log in a program.
          content: {application/octet-stream: {schema: {type: string}}, text/html: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '303': {description: To the issuer., content: {text/html: {schema: {type: string}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_code:
    get:
      tags: [auth]
      summary: Where an issuer sends the browser back to.
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
        - {name: error_description, in: query, schema: {type: string}}
        - {name: iss, in: query, schema: {type: string}, description: The issuer that answers. Some leave it out.}
      responses:
        '200': {description: 'A page for the user, with the code where the client waits for one.', content: {text/html: {schema: {type: string}}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '303': {description: To the web console., content: {text/html: {schema: {type: string}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
      security: []
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_refresh:
    get:
      tags: [auth]
      summary: When the token ends, for Rucio's clients. There is never a new one.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` is the token of the request, and `X-Rucio-Auth-Token-Expires` its end in seconds since 1970.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/validate:
    get:
      tags: [auth]
      summary: What the token is good for.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The token.
          content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Token'}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/renew:
    get:
      tags: [auth]
      summary: Get a token that ends later, for one of a login with a password.
      description: If the login cannot last longer, the answer has the token of the request. To revoke one of these tokens is to revoke all.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The token is in `X-Rucio-Auth-Token`, its end in `X-Rucio-Auth-Token-Expires`, the account in `X-Rucio-Auth-Account`.
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
  /auth/revoke:
    post:
      tags: [auth]
      summary: Revoke one token, or all tokens of an account.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Revocation'}}}
      responses:
        '200': {description: Done., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    options:
      tags: [auth]
      summary: The preflight of a browser.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/password:
    put:
      tags: [auth]
      summary: Change your own password, or as an admin reset that of another user name. All tokens issued to the user name become invalid.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewPassword'}}}
      responses:
        '200': {description: Done., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    Token:
      type: object
      required: [account, identity, lifetime, audience, authz_scope, vo]
      properties:
        account: {type: string}
        identity: {type: string}
        lifetime: {type: string, description: 'A time, `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        audience: {type: [string, number, boolean, object, array, 'null']}
        authz_scope: {type: [string, number, boolean, object, array, 'null']}
        vo: {type: string}
      additionalProperties: false
    Revocation:
      type: object
      properties:
        token: {type: string, description: 'One token,'}
        account: {type: string, description: or all of an account.}
      additionalProperties: false
    NewPassword:
      type: object
      required: [password]
      properties:
        password: {type: string, description: The new password.}
        current: {type: string, description: 'The present one, to change your own,'}
        identity: {type: string, description: or the user name whose password is reset.}
      additionalProperties: false
