paths:
  /export:
    get:
      tags: [system]
      summary: Export all RSEs with their settings and distances as one document, which `/import` and Rucio accept. Requires root.
      parameters:
        - {name: distance, in: query, schema: {type: boolean}, description: 'False leaves the distances out.'}
        - name: accounts
          in: query
          schema: {type: boolean}
          description: True adds the active accounts with their identities, without passwords. If Rucio imports such a document, it deletes all other
            accounts.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The document.
          content: {application/json: {schema: {$ref: '#/components/schemas/Document'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /import:
    post:
      tags: [system]
      summary: Add and change the RSEs, distances and accounts in a document. Requires root or an admin.
      description: Nothing is deleted, and values that are missing or null stay unchanged. The import is atomic, unless the document has more distances
        than `--max-items`. It is then applied in steps, and you can send it again after a failure.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: dry_run, in: query, schema: {type: boolean}, description: 'If true, nothing changes, and the response lists the planned changes.'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ImportedDocument'}}}
      responses:
        '200':
          description: The planned changes.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PlannedChange'}}}}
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
components:
  schemas:
    Document:
      type: object
      required: [rses]
      properties:
        rses: {type: object, additionalProperties: {type: object}, description: RSEs by name.}
        distances:
          type: object
          additionalProperties: {type: object, additionalProperties: {$ref: '#/components/schemas/ExportedDistance'}}
          description: Distances by source and destination.
        accounts: {type: array, items: {$ref: '#/components/schemas/ExportedAccount'}}
      additionalProperties: false
    ExportedDistance:
      type: object
      required: [src_rse_id, dest_rse_id, distance, ranking, created_at, updated_at]
      properties:
        src_rse_id: {type: string}
        dest_rse_id: {type: string}
        distance: {type: integer}
        ranking: {type: integer, description: The same value as the distance.}
        created_at: {type: string}
        updated_at: {type: string}
      additionalProperties: false
    ExportedAccount:
      type: object
      required: [account, account_type, email, identities]
      properties:
        account: {type: string}
        account_type: {type: string}
        email: {type: string}
        identities:
          type: array
          items:
            type: object
            required: [type, identity, email]
            properties: {type: {type: string}, identity: {type: string}, email: {type: string}}
            additionalProperties: false
      additionalProperties: false
    ImportedDocument:
      type: object
      properties:
        rses:
          type: object
          additionalProperties: {$ref: '#/components/schemas/ImportedRSE'}
          description: RSEs by name. Those that do not exist are added.
        distances:
          type: object
          additionalProperties: {type: object, additionalProperties: {$ref: '#/components/schemas/NewDistance'}}
          description: Distances by source and destination.
        accounts: {type: array, items: {$ref: '#/components/schemas/ImportedAccount'}}
      additionalProperties: false
    ImportedRSE:
      type: object
      description: An RSE can also have the properties that PUT `/rses/{rse}` accepts. Other keys are ignored.
      properties:
        attributes: {type: object, additionalProperties: {type: [string, number, boolean, 'null']}}
        protocols:
          type: array
          description: If the RSE has a protocol with the same scheme, host name and port, that protocol is changed.
          items:
            type: object
            required: [scheme, hostname, port]
            properties:
              scheme: {type: string}
              hostname: {type: string}
              port: {type: [integer, string], minimum: 0, maximum: 65535, pattern: '^[0-9]{1,5}$'}
              impl: {type: [string, 'null'], description: A new protocol needs it.}
            additionalProperties: true
        MinFreeSpace: {type: [integer, 'null']}
        limits: {type: object, additionalProperties: {type: integer}, description: The other limits by name.}
        lfn2pfn_algorithm: {type: [string, 'null'], description: Overrides the attribute with the same name.}
        verify_checksum: {type: [boolean, 'null'], description: Overrides the attribute with the same name.}
    ImportedAccount:
      type: object
      required: [account]
      properties:
        account: {type: string}
        email: {type: [string, 'null']}
        account_type: {type: [string, 'null'], enum: [USER, GROUP, SERVICE, READER, CONFINED, null], description: 'The default for a new account is USER.'}
        identities:
          type: array
          description: Identities to add to the account. Its existing identities stay.
          items:
            type: object
            required: [type, identity]
            properties:
              type: {$ref: '#/components/schemas/IdentityType'}
              identity: {type: string}
              email: {type: [string, 'null'], description: The default is the email address of the account.}
              password:
                type: [string, 'null']
                description: A new user name without a password cannot log in until an admin sets one.
    PlannedChange:
      type: object
      description: An event in the format of the change feed.
      required: [kind]
      properties:
        kind: {type: string}
        name: {type: string, description: The account.}
        rse: {type: string}
        type: {type: string, description: 'The kind of item that changes: settings, attribute, protocol, distance, limit or identity.'}
        key: {type: string}
        old: {type: string, description: The value before the import.}
        value: {description: The new value.}
      additionalProperties: false
