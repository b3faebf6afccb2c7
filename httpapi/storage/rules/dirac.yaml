paths:
  /dirac/addfiles:
    post:
      tags: [rules]
      summary: Register files whose names are paths, with the datasets and containers above them.
      description: |-
        This route is for DIRAC. Either all files are registered, or none. The scope is the second segment of a path. The directory of a
        file is its dataset, and the directories above it are containers. Missing collections are created. Each new file gets a rule at its
        RSE, and each new dataset gets a rule for ANY=true. Existing files are skipped, so you can repeat a request. If a path needs a
        dataset where a container exists, or the reverse, the response is 405. If a replica exists with another PFN, or is not available, it is 409.

        The top directory, such as `/belle`, has no second segment, and is in the scope `belle`. Before you use this route:

        1. Set the attribute `ANY` to `true` on the RSEs that may hold one copy of the new datasets.
        2. Give the account a quota at one of these RSEs, and at the RSEs of the files.
        3. Choose a name schema that allows a leading slash, such as `generic` or `belleii`.
        4. Create the container of the top directory in a scope that root owns, so that every account may attach directories to it. If the
           scope has another owner, or the container has a rule or a parent, an admin must attach each account's directory once.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PathFiles'}}}
      responses:
        '201': {description: 'All files exist.', content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '405': {$ref: '#/components/responses/Unsupported'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
components:
  schemas:
    PathFiles:
      type: object
      required: [lfns]
      properties:
        lfns:
          type: array
          items:
            type: object
            required: [lfn, rse, bytes]
            properties:
              lfn: {type: string, description: 'The name of the file, such as /vo/scope/dataset/file.'}
              rse: {type: string}
              bytes: {type: integer, minimum: 0}
              adler32: {type: [string, 'null'], pattern: '^[a-fA-F0-9]{8}$'}
              guid: {type: [string, 'null']}
              pfn: {type: [string, 'null']}
              meta: {type: [object, 'null']}
        ignore_availability: {type: [boolean, 'null'], description: 'Also registers files at RSEs that are closed for writing, if your account may do so.'}
        parents_metadata: {type: [object, 'null'], description: Metadata of new datasets and containers by their names.}
