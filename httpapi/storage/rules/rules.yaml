paths:
  /rules:
    get:
      tags: [rules]
      summary: List all replication rules, or those that match all filters.
      description: Every field of a rule can be a filter for equal values. In id, scope and account, * matches any text. For state, did_type and grouping,
        you can also give Rucio's letters. created_before, created_after, updated_before and updated_after accept times such as Sat, 01 Jan
        2000 00:00:00 UTC.
      parameters:
        - {name: scope, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}}
        - {name: account, in: query, schema: {type: string}}
        - {name: state, in: query, schema: {type: string}}
        - {name: rse, in: query, schema: {type: string}, description: 'Only rules that have copies at this RSE, wait for copies there, or have chosen it for future files of a dataset.'}
        - {name: may_use, in: query, schema: {type: string}, description: An RSE expression. Only rules whose own expression shares an RSE with it.}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses: &ruleLines
        '200':
          description: One rule per line, with the size of its DID.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/Rule'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [rules]
      summary: Add the same rule to each of several DIDs. Either all the rules are added, or none.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewRules'}}}
      responses: &newRule
        '201': {description: 'The ids of the new rules, as a JSON list or as one JSON string.', content: {text/html: {schema: {type: string}}}}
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
  /rules/{rule}:
    get:
      tags: [rules]
      summary: Get a rule.
      parameters: &readRule
        - {name: rule, in: path, required: true, schema: {type: string}, description: 'The id that POST `/rules` returns, so add a rule first. On the page `/docs`, the example stands for the last rule that you added there.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/Rule'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [rules]
      summary: Change options of a rule, or approve or deny it.
      parameters: &writeRule
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rule, in: path, required: true, schema: {type: string}, description: 'The id that POST `/rules` returns, so add a rule first. On the page `/docs`, the example stands for the last rule that you added there.'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [options]
              properties:
                options: {$ref: '#/components/schemas/RuleUpdate'}
      responses: &changedRule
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
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [rules]
      summary: Make a rule expire within an hour.
      parameters: *writeRule
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                purge_replicas: {type: [boolean, 'null'], description: Whether replicas that no other rule keeps may be deleted at once.}
      responses: *changedRule
  /rules/{rule}/reduce:
    post:
      tags: [rules]
      summary: Replace a satisfied rule with one that has fewer copies.
      parameters: *writeRule
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [copies]
              properties:
                copies: {type: integer, minimum: 1}
                exclude_expression: {type: [string, 'null'], description: The RSEs that the new rule must not use.}
      responses: *newRule
  /rules/{rule}/move:
    post:
      tags: [rules]
      summary: Move a rule to other RSEs by adding a new rule for them. The old rule expires when the new rule is satisfied.
      parameters: *writeRule
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse_expression]
              properties:
                rse_expression: {type: string}
                override: {$ref: '#/components/schemas/RuleOverride'}
      responses: *newRule
  /rules/{rule}/analysis:
    get:
      tags: [rules]
      summary: Explain why a rule is not satisfied.
      description: >-
        The node searches for stuck copies for half a second by default. If the list might be incomplete, `partial` is true.
      parameters:
        - {name: rule, in: path, required: true, schema: {type: string}, description: 'The id that POST `/rules` returns, so add a rule first. On the page `/docs`, the example stands for the last rule that you added there.'}
        - {name: time, in: query, schema: {type: string, default: 500ms}, description: 'The time limit for finding stuck copies, up to 10s.'}
        - {name: reasons, in: query, schema: {type: integer, minimum: 0, default: 0}, description: 'Returns at most this many stuck copies, each with its current cause.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/RuleAnalysis'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rules/{rule}/history:
    get:
      tags: [rules]
      summary: Always returns 400, as in Rucio. Use `GET /rules/{scope}/{name}/history` instead.
      parameters: *readRule
      responses:
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
  /rules/{scope}/{name}/history:
    get:
      tags: [rules]
      summary: List the past states of a DID's rules. A state is recorded when a rule has locked all its files, and when the rule is removed.
      description: >-
        The history keeps the last 100 entries per DID, for 90 days (cluster setting `history`). Older entries are deleted gradually, as
        rules are added and removed.
      parameters: &listDID
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: name, in: path, required: true, schema: {type: string}, description: 'The name can contain slashes, either plain or as %2F.'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One event per line, the oldest first.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/PastRule'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dids/{scope}/{name}/rules:
    get:
      tags: [rules]
      summary: List the rules on a DID itself, but not those on collections above it.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: name, in: path, required: true, schema: {type: string}, description: 'The name can contain slashes, either plain or as %2F.'}
        - {name: ended, in: query, schema: {type: boolean}, description: 'Instead of the current rules, list those that a restored collection lost when it was deleted.'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses: *ruleLines
  /dids/{scope}/{name}/associated_rules:
    get:
      tags: [rules]
      summary: List all rules that lock replicas of a file.
      parameters: *listDID
      responses: *ruleLines
  /accounts/{account}/rules:
    get:
      tags: [rules]
      summary: List the rules of an account.
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses: *ruleLines
components:
  schemas:
    RuleOverride:
      type: [object, 'null']
      description: The options of a moved rule that differ from those of the old rule.
      properties: &overridable
        account: {type: [string, 'null'], minLength: 1, description: 'The owner of the rules, or null for your own account.'}
        copies: {type: integer, minimum: 1}
        rse_expression: {type: string}
        grouping: {type: [string, 'null'], enum: [ALL, DATASET, NONE, null]}
        weight: {type: [string, 'null'], description: The RSE attribute that weights the choice of RSEs.}
        lifetime: {type: [number, 'null'], description: 'The lifetime in seconds, or null for a rule that never expires.'}
        locked: {type: boolean, description: A locked rule does not expire.}
        subscription_id: {type: [string, 'null']}
        source_replica_expression: {type: [string, 'null'], description: An expression for the RSEs that copies may come from.}
        activity: {type: [string, 'null'], minLength: 1}
        notify: {type: [string, 'null'], enum: ['Y', 'N', C, P, null]}
        purge_replicas: {type: [boolean, string], pattern: '^([Tt]rue|[Ff]alse)$'}
        ignore_availability: {type: boolean}
        comment: {type: [string, 'null'], maxLength: 250}
      additionalProperties: false
    RuleOfNewDID:
      type: object
      required: [account, copies, rse_expression]
      properties:
        grouping: {type: [string, 'null'], description: 'ALL or NONE. Any other value means DATASET, as in Rucio.'}
        <<: &ruleOptions
          <<: *overridable
          ask_approval: {type: boolean}
          asynchronous: {type: boolean}
          delay_injection: {type: [integer, 'null'], description: Seconds until the rule begins.}
          priority: {type: integer, minimum: 0, maximum: 2147483647}
          split_container: {type: boolean, description: Make a rule for each dataset of a container.}
          meta: {type: [string, 'null'], maxLength: 3999}
    RuleOfSubscription:
      type: object
      required: [copies, rse_expression, activity]
      properties:
        <<: *ruleOptions
        copies: {type: [integer, string], minimum: 1, pattern: '^(\*|[1-9][0-9]*)$'}
        activity: {type: string, minLength: 1}
    NewRules:
      type: object
      required: [dids, account, copies, rse_expression]
      properties:
        <<: *ruleOptions
        dids: {type: array, items: {$ref: '#/components/schemas/DIDName'}}
        imported:
          type: [boolean, 'null']
          description: For admins who copy rules from another catalogue. A valid expression may select no RSE, and quota and availability are not checked. The rule is suspended until it gets its `locks`.
        ignore_account_limit: {type: [boolean, 'null'], description: 'With `imported`: the rule needs no quota, like one that was approved.'}
    RuleUpdate:
      type: object
      description: >-
        The changes. If `approve` is present, only `comment` is read besides it. Null clears a value. A generated Go client omits nil fields,
        so send null with its method `UpdateRuleWithBody`.
      properties:
        account: {type: string, description: The new owner of the rule. That account needs no quota for it.}
        activity: {type: string}
        approve: {type: boolean, description: Approve or deny a rule that waits for approval.}
        boost_rule: {type: boolean, description: Try a stuck rule again now.}
        cancel_requests: {type: boolean, description: 'Together with `state`, cancels the copies that are in progress.'}
        child_rule_id: {type: [string, 'null'], description: The rule that must be satisfied before this one expires.}
        comment: {type: [string, 'null'], maxLength: 250}
        created_at: {type: string, description: 'The original creation time of a rule that is older than the cluster, in the format of `eol_at`. Only admins can set it.'}
        eol_at: {type: [string, 'null'], description: 'A time such as Sat, 01 Jan 2000 00:00:00 UTC.'}
        lifetime: {type: [number, 'null'], description: 'The remaining lifetime in seconds, or null for a rule that never expires.'}
        locked: {type: boolean, description: A locked rule does not expire.}
        locks:
          type: array
          description: >-
            For admins: the RSEs at which the rule locks some of its files and datasets from now on, whatever its expression, the quota and their availability.
            It needs `state`. Send SUSPENDED until the last part, and then STUCK, or OK to let the rule choose RSEs for its other files.
          items:
            type: object
            required: [scope, name]
            additionalProperties: false
            properties:
              scope: {type: string}
              name: {type: string}
              rses: {type: [array, 'null'], items: {type: string}, description: 'A dataset needs at least one for each copy.'}
              stuck: {type: [array, 'null'], items: {type: string}, description: Those of `rses` to which no copy is requested before the rule is retried.}
        meta: {description: Any JSON.}
        priority: {type: integer, minimum: 0}
        purge_replicas: {type: boolean}
        source_replica_expression: {type: [string, 'null']}
        state: {type: string, description: STUCK or SUSPENDED. Without `locks` other states are ignored.}
      additionalProperties: false
      dependentRequired: {locks: [state]}
    Rule:
      type: object
      required: [id, account, scope, name, did_type, state, rse_expression, copies, locks_ok_cnt, locks_replicating_cnt, locks_stuck_cnt]
      properties:
        id: {type: string}
        account: {type: string}
        scope: {type: string}
        name: {type: string}
        did_type: {type: string, enum: [FILE, DATASET, CONTAINER]}
        state: {type: string, enum: [OK, REPLICATING, STUCK, SUSPENDED, WAITING_APPROVAL, INJECT]}
        error: {type: [string, 'null']}
        rse_expression: {type: string}
        copies: {type: integer}
        grouping: {type: string, enum: [ALL, DATASET, NONE]}
        expires_at: {type: [string, 'null']}
        locked: {type: boolean}
        locks_ok_cnt: {type: integer}
        locks_replicating_cnt: {type: integer}
        locks_stuck_cnt: {type: integer}
        bytes: {type: [integer, 'null']}
        subscription_id: {type: [string, 'null']}
        weight: {type: [string, 'null']}
        source_replica_expression: {type: [string, 'null']}
        activity: {type: [string, 'null']}
        comments: {type: [string, 'null']}
        child_rule_id: {type: [string, 'null']}
        meta: {type: [string, 'null']}
        stuck_at: {type: [string, 'null']}
        eol_at: {type: [string, 'null']}
        deleted_at: {type: [string, 'null']}
        notification: {type: string}
        created_at: {type: string}
        updated_at: {type: string}
        purge_replicas: {type: boolean}
        ignore_availability: {type: boolean}
        ignore_account_limit: {type: boolean}
        split_container: {type: boolean}
        priority: {type: integer}
      additionalProperties: false
    PastRule:
      type: object
      required: [rule_id, created_at, updated_at, rse_expression, state, account]
      properties:
        rule_id: {type: string}
        state: {type: string}
        account: {type: string}
        rse_expression: {type: string}
        created_at: {type: string}
        updated_at: {type: string}
        locks_ok_cnt: {type: integer}
        locks_replicating_cnt: {type: integer}
        locks_stuck_cnt: {type: integer}
      additionalProperties: false
    RuleAnalysis:
      type: object
      required: [rule_error, transfers]
      properties:
        rule_error: {type: [string, 'null']}
        transfers: {type: array, description: 'The stuck locks. With `reasons`, each has `since`, `reason` and `help`.', items: {type: object}}
        obstacles: {type: array, items: {type: string}, description: 'Why no mover has attempted the waiting copies, for example because none can reach the source.'}
        partial: {type: boolean, description: 'Set if some stuck locks are missing, because the time limit was too short for this rule or because of `reasons`. GET /rules/{rule}/locks lists all locks.'}
