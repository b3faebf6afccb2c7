paths:
  /cluster/members/{member}:
    delete:
      tags: [system]
      summary: Remove a member from the cluster. Requires root or an admin.
      description: Any node forwards the change to the leader, and responds when it is committed. The response is 409 if writes would stop. A removed node
        exits, and can come back only as a new member with an empty data folder.
      parameters: [&member {name: member, in: path, required: true, schema: {type: string}, description: The name of the node or its server id.}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                membership: &membership {type: string, description: 'The value `membership` that you read from `/cluster/status`. If it has changed since, the response is 412.'}
                force: &force {type: boolean, default: false, description: 'Make the change even if the next loss of a voter would then stop all writes.'}
      responses:
        '200': &done {description: The request succeeded.}
        <<: &refusals
          '400': {$ref: '#/components/responses/BadRequest'}
          '401': {$ref: '#/components/responses/Unauthorized'}
          '404': {$ref: '#/components/responses/NotFound'}
          '409':
            description: The change would stop writes, or leave no tolerance for a failure. The message has the numbers of voters.
            headers: &headers {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
            content: &error {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
          '412':
            description: The membership has changed since you read it. Nothing was changed.
            headers: *headers
            content: *error
          '413': {$ref: '#/components/responses/TooLarge'}
          '503': {$ref: '#/components/responses/Busy'}
          '504': {$ref: '#/components/responses/OutcomeUnknown'}
    put:
      tags: [system]
      summary: Promote a learner, or demote a voter. Requires root or an admin.
      description: >-
        A demoted member stays a learner until it is promoted. A node that was started with `--learner` cannot be promoted. A demotion needs
        `force` if the cluster could then not survive the loss of one more voter.
      parameters: [*member]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [role]
              properties: {role: {type: string, enum: [voter, learner]}, membership: *membership, force: *force}
      responses:
        '200': *done
        <<: *refusals
  /cluster/leader:
    put:
      tags: [system]
      summary: Transfer leadership to another voter. Requires root or an admin.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                member: {type: string, description: The name of the node. The default is the most up-to-date follower.}
                membership: *membership
      responses:
        '200': *done
        <<: *refusals
