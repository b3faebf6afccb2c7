paths:
  /subscriptions:
    get: &list
      tags: [subscriptions]
      summary: All subscriptions. If there are none, the answer is 404 as in Rucio.
      parameters:
        - &pageSize {$ref: '#/components/parameters/PageSize'}
        - &after {$ref: '#/components/parameters/After'}
        - &limit {$ref: '#/components/parameters/Limit'}
        - &consistency {$ref: '#/components/parameters/Consistency'}
        - &consistencyHeader {$ref: '#/components/parameters/ConsistencyHeader'}
        - &maxStale {$ref: '#/components/parameters/MaxStale'}
        - &maxStaleHeader {$ref: '#/components/parameters/MaxStaleHeader'}
        - &minIndex {$ref: '#/components/parameters/MinIndex'}
      responses: &listed
        '200': {description: One subscription a line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Subscription'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /subscriptions/{account}:
    get:
      tags: [subscriptions]
      summary: The subscriptions of an account. `*` stands for any text.
      parameters: [&account {name: account, in: path, required: true, schema: {type: string}}, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
  /subscriptions/name/{subscription}:
    get:
      tags: [subscriptions]
      summary: The subscriptions with a name, of any account.
      parameters: [&subscription {name: subscription, in: path, required: true, schema: {type: string}}, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
  /subscriptions/id/{id}:
    get:
      tags: [subscriptions]
      summary: The subscription with an id.
      parameters: [{name: id, in: path, required: true, schema: {type: string}}, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '200': {description: The subscription., content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /subscriptions/{account}/{subscription}:
    get:
      tags: [subscriptions]
      summary: A subscription of an account, as a list of one.
      parameters: [*account, *subscription, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
    post:
      tags: [subscriptions]
      summary: Subscribe to new datasets and containers.
      description: Whoever makes a collection that the filter selects also makes its rules, in the same command. What exists already is not looked at.
      parameters: [*account, *subscription, &key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody: &options
        required: true
        content: {application/json: {schema: {type: object, required: [options], properties: {options: {$ref: '#/components/schemas/SubscriptionOptions'}}}}}
      responses:
        '201': {description: The id of the subscription., content: {text/html: {schema: {type: string}}}}
        '400': &bad {$ref: '#/components/responses/BadRequest'}
        '401': &unauthorized {$ref: '#/components/responses/Unauthorized'}
        '404': &missing {$ref: '#/components/responses/NotFound'}
        '409': &conflict {$ref: '#/components/responses/Conflict'}
        '413': &large {$ref: '#/components/responses/TooLarge'}
        '422': &unprocessable {$ref: '#/components/responses/Unprocessable'}
        '503': &busy {$ref: '#/components/responses/Busy'}
        '504': &unknown {$ref: '#/components/responses/OutcomeUnknown'}
    put:
      tags: [subscriptions]
      summary: Change some options of a subscription. Rules that it has made stay as they are, and empty values change nothing.
      parameters: [*account, *subscription, *key]
      requestBody: *options
      responses:
        '201': {description: Done., content: {text/html: {schema: {type: string}}}}
        '400': *bad
        '401': *unauthorized
        '404': *missing
        '409': *conflict
        '413': *large
        '422': *unprocessable
        '503': *busy
        '504': *unknown
  /subscriptions/{account}/{subscription}/rules:
    get:
      tags: [subscriptions]
      summary: The rules that a subscription has made.
      parameters: [*account, *subscription, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '200': {description: One rule a line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Rule'}}}}
        '400': *bad
        '401': *unauthorized
        '404': *missing
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': *busy
  /subscriptions/{account}/rules/states:
    get:
      tags: [subscriptions]
      summary: How many rules the subscriptions of an account have made, by state.
      parameters:
        - *account
        - &details {name: include_details, in: query, schema: {type: string}, description: 'true: objects that describe the subscription too.'}
        - *pageSize
        - *after
        - *limit
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses: &states
        '200':
          description: A line `[account, name, state, number]` for each state; the state is null if there is no rule.
          content: {application/x-json-stream: {schema: {type: [array, object], items: {}}}}
        '400': *bad
        '401': *unauthorized
        '404': *missing
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': *busy
  /subscriptions/{account}/{subscription}/rules/states:
    get:
      tags: [subscriptions]
      summary: How many rules a subscription has made, by state.
      parameters: [*account, *subscription, *details, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *states
components:
  schemas:
    SubscriptionOptions:
      type: object
      additionalProperties: true
      properties:
        filter:
          type: object
          additionalProperties: true
          description: 'What to match: `scope`, `account`, `did_type`, `pattern` and `excluded_pattern` of the name; any other key stands for a field of the DID or its metadata. Patterns match from the beginning. A filter that can never match is refused.'
        replication_rules:
          type: array
          minItems: 1
          items: {type: object, additionalProperties: true}
          description: The options of the rules, as for `POST /rules`. `"*"` copies are one at each RSE.
        comments: {type: [string, 'null']}
        lifetime: {oneOf: [{type: [number, 'null']}, {type: boolean, enum: [false]}], description: 'Days. `false` takes the end away. 0 changes nothing, and a negative number ends the subscription.'}
        retroactive: {type: [boolean, 'null'], description: Only stored.}
        priority: {type: [integer, 'null'], minimum: 0, description: Lower ones are matched first.}
        state: {type: [string, 'null'], enum: [A, I, N, U, B, null], description: 'For a change: I ends the subscription, and any other change makes it active again.'}
    Subscription:
      type: object
      additionalProperties: true
      required: [id, name, account, state, filter, replication_rules, policyid, lifetime]
      properties:
        id: {type: string}
        name: {type: string}
        account: {type: string}
        state: {type: string, enum: [ACTIVE, UPDATED, INACTIVE, BROKEN], description: BROKEN if it could not make its rules for the last collection that it matched.}
        error: {type: string, description: 'The last rule that could not be made since the subscription was changed: the collection and the reason. Missing if there is none.'}
        filter: {type: string, description: JSON.}
        replication_rules: {type: string, description: JSON.}
        policyid: {type: integer, description: The priority.}
        lifetime: {type: [string, 'null'], description: When the subscription ends.}
