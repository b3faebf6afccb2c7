paths:
  /subscriptions:
    get: &list
      tags: [subscriptions]
      summary: List all subscriptions. If there are none, the response is 404, as in Rucio.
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
        '200': {description: One subscription per line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Subscription'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /subscriptions/{account}:
    get:
      tags: [subscriptions]
      summary: List the subscriptions of an account. In the account name, `*` matches any text.
      parameters: [&account {name: account, in: path, required: true, schema: {type: string}}, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
  /subscriptions/name/{subscription}:
    get:
      tags: [subscriptions]
      summary: List the subscriptions that have the given name, across all accounts.
      parameters: [&subscription {name: subscription, in: path, required: true, schema: {type: string}}, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
  /subscriptions/id/{id}:
    get:
      tags: [subscriptions]
      summary: Get a subscription by its id.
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
      summary: Get a subscription of an account, as a list with one item.
      parameters: [*account, *subscription, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *listed
    post:
      tags: [subscriptions]
      summary: Add a subscription, which adds rules to new datasets and containers.
      description: The request that creates a matching collection also creates its rules. The subscription ignores collections that already exist.
      parameters: [*account, *subscription, &key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [options], properties: {options: {$ref: '#/components/schemas/NewSubscriptionOptions'}}}}}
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
      summary: Change options of a subscription. Its existing rules stay unchanged, and empty values change nothing.
      parameters: [*account, *subscription, *key]
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [options], properties: {options: {$ref: '#/components/schemas/SubscriptionOptions'}}}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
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
      summary: List the rules that a subscription has added.
      parameters: [*account, *subscription, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '200': {description: One rule per line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Rule'}}}}
        '400': *bad
        '401': *unauthorized
        '404': *missing
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': *busy
  /subscriptions/{account}/rules/states:
    get:
      tags: [subscriptions]
      summary: Count the rules that the subscriptions of an account have added, by state.
      parameters:
        - *account
        - &details {name: include_details, in: query, schema: {type: string}, description: 'If true, returns objects that also describe the subscription.'}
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
      summary: Count the rules that a subscription has added, by state.
      parameters: [*account, *subscription, *details, *pageSize, *after, *limit, *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses: *states
components:
  schemas:
    SubscriptionOptions:
      type: object
      additionalProperties: true
      properties: &subscriptionOptions
        filter:
          type: object
          additionalProperties: true
          description: 'The fields to match: `scope`, `account`, `did_type`, `pattern` and `excluded_pattern` of the name; any other key stands for a field of the DID or its metadata. Patterns match from the beginning. A filter that can never match is refused.'
        replication_rules:
          type: array
          minItems: 1
          maxItems: 100
          items: {$ref: '#/components/schemas/RuleOfSubscription'}
          description: The options of the rules, as for `POST /rules`. If `copies` is `"*"`, each matching RSE gets one copy.
        comments: {type: [string, 'null']}
        lifetime: {oneOf: [{type: [number, 'null']}, {type: boolean, enum: [false]}], description: 'The lifetime in days. `false` removes the expiry, 0 changes nothing, and a negative number ends the subscription.'}
        retroactive: {type: [boolean, 'null'], description: 'Dapple stores this value, but it has no effect.'}
        priority: {type: [integer, 'null'], minimum: 0, description: Subscriptions with lower values are matched first.}
        state: {type: [string, 'null'], enum: [A, I, N, U, B, null], description: 'In an update, the letter I ends the subscription. Any other update makes it active again.'}
    NewSubscriptionOptions:
      type: object
      required: [filter, replication_rules, comments, lifetime, retroactive]
      properties:
        <<: *subscriptionOptions
        retroactive: {type: boolean, description: 'Dapple stores this value, but it has no effect.'}
    Subscription:
      type: object
      additionalProperties: true
      required: [id, name, account, state, filter, replication_rules, policyid, lifetime]
      properties:
        id: {type: string}
        name: {type: string}
        account: {type: string}
        state: {type: string, enum: [ACTIVE, UPDATED, INACTIVE, BROKEN], description: BROKEN if the subscription could not add its rules to the last collection that it matched.}
        error: {type: string, description: The collection and the reason of the last rule that could not be added since the subscription was changed. It is omitted if there is none.}
        filter: {type: string, description: JSON text.}
        replication_rules: {type: string, description: JSON text.}
        policyid: {type: integer, description: The priority.}
        lifetime: {type: [string, 'null'], description: When the subscription expires.}
