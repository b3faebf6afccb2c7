paths:
  /redirect/{scope}/{name}:
    get:
      tags: [replicas]
      summary: Redirect to the best replica of a file.
      description: >-
        Good copies come before others, and disks before tapes. Distance and priority decide among equals. RSEs that are closed for reading are omitted.
        Without `schemes`, the route uses `http://` only if no other scheme has a copy.
        Send the token as `Authorization: Bearer`, which curl drops at a redirect to another host. Clients forward `X-Rucio-Auth-Token`
        to the storage, whose operator could then act as your account. With other tools, save the metalink first, and download without a token.
      parameters:
        - &scope {name: scope, in: path, required: true, schema: {type: string}}
        - &name {name: name, in: path, required: true, schema: {type: string}, description: 'The name can contain slashes, either plain or as %2F.'}
        - &schemes {name: schemes, in: query, schema: {type: string}, description: 'Schemes, separated by commas. The default is the schemes that HTTP clients support.'}
        - &select {name: select, in: query, schema: {type: string}}
        - &sort {name: sort, in: query, schema: {type: string}}
        - {name: rse, in: query, schema: {type: string}, description: The RSE to read from.}
        - {name: site, in: query, schema: {type: string}, description: The site to read from.}
        - &consistency {$ref: '#/components/parameters/Consistency'}
        - &consistencyHeader {$ref: '#/components/parameters/ConsistencyHeader'}
        - &maxStale {$ref: '#/components/parameters/MaxStale'}
        - &maxStaleHeader {$ref: '#/components/parameters/MaxStaleHeader'}
        - &minIndex {$ref: '#/components/parameters/MinIndex'}
      responses:
        '303':
          description: The PFN is in `Location`.
          headers: {Location: {schema: {type: string}}, Link: {schema: {type: string}, description: The metalink of the file.}}
          content: {text/html: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Busy'}
  /redirect/{scope}/{name}/metalink:
    get:
      tags: [replicas]
      summary: List the replicas of a DID as a metalink.
      description: The URLs are in the order in which the redirect prefers copies. Those at closed RSEs follow, and archives that the client must unpack come last.
      parameters:
        - *scope
        - *name
        - *schemes
        - *select
        - *sort
        - {name: site, in: query, schema: {type: string}, description: "The client's site. Its RSEs are listed with their `lan` protocols if they have any, and other RSEs through its cache."}
        - *consistency
        - *consistencyHeader
        - *maxStale
        - *maxStaleHeader
        - *minIndex
      responses:
        '200': {description: A metalink., content: {application/metalink4+xml: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
