paths:
  /files/{scope}:
    get:
      tags: [dids]
      summary: List and find the files of a scope, also by folder.
      description: >-
        Without `sort`, the lines are in ascending order of the UTF-8 bytes of their names. A file must pass all filters, and a folder appears only if a file below it does.
        Datasets and containers never appear. Rucio lacks this route. An unknown or repeated parameter, or an invalid value, gets 400.
      parameters:
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: prefix, in: query, schema: {type: string}, description: 'Only names that begin with this text, which has no wildcards. To list a folder, end the prefix with a slash.'}
        - {name: delimiter, in: query, schema: {type: string, enum: [/]}, description: 'Replaces the files whose names have a slash after the prefix by one line per folder, as in S3.'}
        - {name: totals, in: query, schema: {type: boolean}, description: 'Adds `files` and `bytes` to each folder. It needs `delimiter`, and reads all files below the listed folders.'}
        - name: where
          in: query
          schema: {type: string}
          description: >-
            A JSON object of up to 32 conditions that must all hold, such as `{"app_sample": "S7", "bytes.gte": 9}`.
            Keys are `name`, `bytes`, custom keys, and the built-in text and integer keys that clients set.
            Without a suffix, type and value must be equal: 30 equals 30.0, and `null` means missing or null. `.ne` needs a value that differs.
            `.in` takes a list of up to 1,000 scalars, and `.has` needs a stored list with all of them.
            With `.lt`, `.lte`, `.gt` and `.gte`, a number compares numbers and numeric strings, and a time compares times. Other strings, and all names, compare bytewise.
            `.like` and `.ilike` match strings with a pattern of up to 1,024 bytes and 16 stars. Only `*` is special, and `.ilike` ignores case.
            The metadata index serves the first equality, or `.in` with up to 256 values, on an indexed key.
            A page omits a `Link` of over 2 KiB, so use `X-Dapple-Next`. By default, nginx refuses a URL of over 8 KiB with 414.
        - name: dataset
          in: query
          schema: {type: string}
          description: >-
            Only the files of the dataset or container with this name in the path's scope. They can be in any scope, and each appears once.
            They are ordered by scope, the oldest first, and then by name. A container may have up to 100,000 datasets. It excludes `delimiter`.
        - {name: count, in: query, schema: {type: boolean}, description: 'Returns one line with `files` and `bytes` instead of the list. It excludes pages, `sort`, `with` and `delimiter`.'}
        - name: group_by
          in: query
          schema: {type: string}
          description: >-
            With `count`, returns one line per `value` of this key, most files first. A missing value is `null`, and a list is one value.
            More than 1,000 values, or 4 MiB of them, get 400.
        - name: fewer_copies_than
          in: query
          schema: {type: integer, minimum: 1}
          description: Only files with a good copy at fewer RSEs than this, by the verdict that `/completeness` uses. A good copy of an archive counts for the files in it. It counts RSEs, even if two share one stored file.
        - {name: rse, in: query, schema: {type: string}, description: Only files with an available replica at the RSE of this name.}
        - {name: not_rse, in: query, schema: {type: string}, description: Only files without an available replica at the RSE of this name.}
        - name: updated_after
          in: query
          schema: {type: string}
          description: Only files that were registered, replaced or given other metadata at this time or later. New copies and deletions appear only in the change feed.
        - {name: created_after, in: query, schema: {type: string}, description: 'Only files registered at this time or later, such as 2026-03-01 or 2026-03-01T12:00:00Z. The default zone is UTC.'}
        - {name: created_before, in: query, schema: {type: string}, description: Only files registered before this time.}
        - {name: sha256, in: query, schema: {type: string}, description: 'Only files with this checksum, as 64 hexadecimal digits in either case.'}
        - {name: md5, in: query, schema: {type: string}, description: 'Only files with this checksum, as 32 hexadecimal digits in either case.'}
        - name: sort
          in: query
          schema: {type: string, enum: [bytes, -bytes, created_at, -created_at, updated_at, -updated_at]}
          description: >-
            Sorts the files by this value, and a leading `-` reverses the order. Times count to the microsecond. Files with equal values are in ascending order of name, in both directions.
            Folders come first, by name. It needs a `page_size` of at most 1,000, and ignores `page_time`.
            Each page reads all files with the prefix. A file that changes between pages may repeat or be missed.
        - name: with
          in: query
          schema: {type: string}
          description: One or more of `pfns`, `meta` and `times`, separated by commas. They add the fields `pfns`, `meta`, and `updated_at` and `accessed_at` to each file.
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - name: page_time
          in: query
          schema: {type: string}
          description: 'With `page_size`, the time after which a page ends, such as 200ms. The page can be empty, and still have a cursor. The totals of a folder are always completed first.'
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {oneOf: [{$ref: '#/components/schemas/FolderEntry'}, {$ref: '#/components/schemas/FileCount'}]}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    FileCount:
      type: object
      description: With `count`, the number and the size of the selected files.
      required: [files, bytes]
      properties:
        value: {description: 'With `group_by`, the value that these files have.'}
        files: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
      additionalProperties: false
    FolderEntry:
      type: object
      description: A file or a folder. Only a file has checksums, `created_at` and `rses`.
      required: [type, scope, name]
      properties:
        type: {type: string, enum: [FILE, FOLDER]}
        scope: {type: string}
        name: {type: string, description: 'The whole name, including the prefix. The name of a folder ends with a slash.'}
        bytes: {type: integer, format: int64, description: 'The size of a file or, with `totals`, of the files below a folder that pass the filters.'}
        files: {type: integer, format: int64, description: 'With `totals`, the number of files below a folder that pass the filters.'}
        adler32: {type: [string, 'null']}
        md5: {type: [string, 'null']}
        sha256: {type: [string, 'null']}
        created_at: {type: string}
        rses: {type: array, items: {type: string}, description: 'The RSEs with an available replica, which need not be a good copy.'}
        pfns:
          type: array
          items: {type: string}
          description: >-
            With `with=pfns`, the URL of each available replica, by its RSE's best protocol for reading. The URLs are neither escaped nor signed.
            Readable RSEs come before closed ones, good copies before others, and disks before tapes. Distance and priority decide among equals.
        updated_at: {type: string, description: 'With `with=times`, the time that `updated_after` compares.'}
        accessed_at: {type: [string, 'null'], description: 'With `with=times`, the last read that a client has reported, at any RSE.'}
        meta: {type: object, additionalProperties: true, description: 'With `with=meta`, the custom keys, and the built-in keys that were set.'}
      additionalProperties: false
