paths:
  /cluster/feature-level:
    get:
      tags: [system]
      summary: Get the cluster's feature level.
      description: The level decides which features work. It rises when all members run a newer version, and none holds the level.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The level.
          content:
            application/json:
              schema:
                type: object
                required: [feature_level]
                properties:
                  feature_level: {type: integer}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
  /cluster/upgrade:
    get:
      tags: [system]
      summary: List the stored settings that start to delete data or declare replicas bad when the feature level rises to this node's level. Requires
        root or an admin.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The list is empty once the cluster has reached the level.
          content:
            application/json:
              schema:
                type: object
                required: [feature_level, next_level, effects]
                properties:
                  feature_level: {type: integer}
                  next_level: {type: integer}
                  effects:
                    type: array
                    items:
                      type: object
                      required: [level, rse, setting, action, files, bytes, records, at_least]
                      properties:
                        level: {type: integer, description: The feature level from which the setting takes effect.}
                        rse: {type: string, description: Empty for a setting of the whole catalogue.}
                        setting: {type: string}
                        action: {type: string, description: The effect that the setting will have.}
                        files: {type: integer}
                        bytes: {type: integer}
                        records: {type: integer, description: 'Affected records other than files, such as datasets and entries of history.'}
                        at_least: {type: boolean, description: The count has stopped at its limit.}
                  scratch_space:
                    type: array
                    description: The RSEs that will keep last copies by default, and look like scratch space or caches. Absent if there are none.
                    items:
                      type: object
                      required: [rse, advice]
                      properties:
                        rse: {type: string}
                        advice: {type: string, description: 'The settings that suggest this, and the command that opts out.'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Busy'}
