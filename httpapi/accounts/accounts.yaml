paths:
  /accounts:
    get:
      tags: [accounts]
      summary: List the accounts.
      description: Any other parameter filters by the attribute of that name. `admin=true` lists all admins besides root.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: account_type, in: query, schema: {type: string}, description: 'USER, GROUP, SERVICE, READER or CONFINED.'}
        - {name: account_status, in: query, schema: {type: string}, description: 'With SUSPENDED, lists the suspended accounts instead of the active ones.'}
        - {name: identity, in: query, schema: {type: string}}
        - {name: status, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ListedAccount'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/whoami:
    get:
      tags: [accounts]
      summary: Get the account that the token belongs to.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Account'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /accounts/{account}:
    get:
      tags: [accounts]
      summary: Get an account.
      parameters: [{name: account, in: path, required: true, schema: {type: string}},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Account'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [accounts]
      summary: Add an account.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: account, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewAccount'}}}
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
    put:
      tags: [accounts]
      summary: Change an account.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: account, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/AccountChange'}}}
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
    delete:
      tags: [accounts]
      summary: Mark an account as deleted.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: account, in: path, required: true, schema: {type: string}}]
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
  /accounts/{account}/permissions/{action}:
    get:
      tags: [accounts]
      summary: Check whether an account may perform an action, and why.
      description: Actions are named as in the settings `permission/<action>`. A changed permission takes effect on each node when that node applies the
        change.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {name: action, in: path, required: true, schema: {type: string}}
        - {name: object, in: query, schema: {type: array, items: {type: string}},
          description: 'The objects of the action, in this order: an account, an RSE, and a scope or `SCOPE:NAME`. Omit those that the action does not have. For `update_replicas_states`, a state may follow.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/PermissionAnswer'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    PermissionAnswer:
      type: object
      required: [allowed, because, permission, source]
      properties:
        allowed: {type: boolean}
        because: {type: string, description: 'The conditions that allow the action, or the reason for refusing it.'}
        permission: {type: string, description: 'Who may perform the action, in the syntax of `permission/<action>`.'}
        source: {type: string, description: 'The setting or policy that defines the permission, or `default`.'}
      additionalProperties: false
    NewAccount:
      type: object
      required: [type, email]
      properties:
        type: {type: string, enum: [USER, GROUP, SERVICE, READER, CONFINED], description: 'A READER can read and dump the catalogue and change nothing. A CONFINED account writes only its own scopes, and also reads each scope for which it has the attribute `read.SCOPE=true`. Other scopes and the routes for administration give it 401. Its type never changes.'}
        email: {type: [string, 'null']}
    AccountChange:
      type: object
      properties:
        status: {type: string, enum: [ACTIVE, SUSPENDED]}
        account_type: {type: string, enum: [USER, GROUP, SERVICE]}
        email: {type: [string, 'null']}
      additionalProperties: false
    Account:
      type: object
      required: [account, account_type, status, email, created_at, updated_at, suspended_at, deleted_at]
      properties:
        account: {type: string}
        account_type: {type: string}
        status: {type: string}
        email: {type: [string, 'null']}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        updated_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        suspended_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        deleted_at: {type: [string, 'null'], description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
    ListedAccount:
      type: object
      required: [account]
      properties: {account: {type: string}, type: {type: string}, email: {type: [string, 'null']}}
