paths:
  /auth/userpass:
    get:
      tags: [auth]
      summary: Log in with `X-Rucio-Username` and `X-Rucio-Password`.
      parameters:
        - {name: X-Rucio-Username, in: header, schema: {type: string}}
        - {name: X-Rucio-Password, in: header, schema: {type: string, format: password}, description: 'The password, or an API key whose account is the user name.'}
        - {name: X-Rucio-Account, in: header, schema: {type: string}, description: Needed if the user has several accounts and no default.}
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` has the token, `X-Rucio-Auth-Token-Expires` its expiry, and `X-Rucio-Auth-Account` the account.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      description: >-
        Every `/auth` route responds to a preflight request of any origin, as in Rucio. A web page can read responses only if its origin is
        in `--cors-origins`.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509:
    get:
      tags: [auth]
      summary: Log in with a client certificate.
      description: >-
        The certificate can also come from a trusted proxy that has verified it.
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` has the token, `X-Rucio-Auth-Token-Expires` its expiry, and `X-Rucio-Auth-Account` the account.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509/webui:
    get:
      tags: [auth]
      summary: The same as `/auth/x509`.
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` has the token, `X-Rucio-Auth-Token-Expires` its expiry, and `X-Rucio-Auth-Account` the account.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/x509_proxy:
    get:
      tags: [auth]
      summary: The same as `/auth/x509`. Both routes accept proxy certificates.
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` has the token, `X-Rucio-Auth-Token-Expires` its expiry, and `X-Rucio-Auth-Account` the account.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc:
    get:
      tags: [auth]
      summary: Begin a login at an OpenID Connect issuer, with a browser.
      parameters:
        - {name: X-Rucio-Client-Authorize-Issuer, in: header, schema: {type: string}, description: The name of the issuer. The default is the first issuer.}
        - {name: X-Rucio-Client-Authorize-Polling, in: header, schema: {type: string}, description: '`True` if the client polls until the user has logged in. Otherwise the user gets a code to copy into the client.'}
        - {name: X-Dapple-Console, in: header, schema: {type: string}, description: The page of the web console to open after the login.}
      responses:
        '200':
          description: '`X-Rucio-OIDC-Auth-URL` is the URL that the user must open in a browser. It is valid for 5 minutes.'
          content: {application/octet-stream: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_redirect:
    get:
      tags: [auth]
      summary: Continue an OpenID Connect login. Send the query string of the URL that `/auth/oidc` returned, or the code shown to the user.
      parameters:
        - {name: X-Rucio-Client-Fetch-Token, in: header, schema: {type: string}, description: '`True` requests the token. Otherwise the response is meant for a browser.'}
      responses:
        '200':
          description: The token, as from `/auth/userpass`, or a page that asks the user to confirm the login of a program.
          content: {application/octet-stream: {schema: {type: string}}, text/html: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '303': {description: A redirect to the issuer., content: {text/html: {schema: {type: string}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_code:
    get:
      tags: [auth]
      summary: Handle the callback to which the OpenID Connect issuer redirects the browser after the user has logged in.
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
        - {name: error_description, in: query, schema: {type: string}}
        - {name: iss, in: query, schema: {type: string}, description: The issuer that sends the response. Some issuers omit it.}
      responses:
        '200': {description: A page for the user. It shows the code if the client is waiting for one., content: {text/html: {schema: {type: string}}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '303': {description: A redirect to the web console., content: {text/html: {schema: {type: string}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
      security: []
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/oidc_refresh:
    get:
      tags: [auth]
      summary: Tell Rucio's clients when their token expires. This route never issues a new token.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` is the token of the request, and `X-Rucio-Auth-Token-Expires` is its expiry in seconds since 1970.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/validate:
    get:
      tags: [auth]
      summary: Validate a token, and return its owner.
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
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/renew:
    get:
      tags: [auth]
      summary: Exchange a token from a password login for a token that expires later.
      description: If the login cannot be extended, the response has the token of the request. Revoking one token of a login revokes all its renewed
        tokens too.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: '`X-Rucio-Auth-Token` has the token, `X-Rucio-Auth-Token-Expires` its expiry, and `X-Rucio-Auth-Account` the account.'
          content: {application/octet-stream: {schema: {type: string}}}
        '206': {$ref: '#/components/responses/SeveralAccounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
  /auth/revoke:
    post:
      tags: [auth]
      summary: Revoke one token or API key, or all tokens and keys of an account.
      description: >-
        You can also revoke a token of an OpenID Connect issuer. Only root and admins can revoke the tokens of other accounts.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Revocation'}}}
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
    options:
      tags: [auth]
      summary: Respond to a browser's CORS preflight request.
      responses:
        '200': {$ref: '#/components/responses/Preflight'}
      security: []
  /auth/password:
    put:
      tags: [auth]
      summary: Change your own password, or reset another user's password if you are an admin. All tokens and API keys of that user name become invalid.
      description: >-
        If the user can log in to the account `root`, only root can reset the password.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewPassword'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
        lifetime: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        audience: {type: [string, number, boolean, object, array, 'null']}
        authz_scope: {type: [string, number, boolean, object, array, 'null']}
        vo: {type: string}
        api_key: {$ref: '#/components/schemas/APIKey'}
      additionalProperties: false
    Revocation:
      type: object
      properties:
        token: {type: string, description: The token or API key to revoke. A read-only key can revoke only itself and its tokens.}
        account: {type: string, description: 'The account whose tokens to revoke, instead of one token.'}
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
    NewPassword:
      type: object
      required: [password]
      properties:
        password: {type: string, description: The new password.}
        current: {type: string, description: 'Your current password, if you change your own password.'}
        identity: {type: string, description: 'The user name whose password to reset, if you are an admin.'}
      additionalProperties: false
      description: Send either `current` or `identity`.
      minProperties: 2
      maxProperties: 2
