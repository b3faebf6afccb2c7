# The terms of docs/start/concepts.md and docs/develop/architecture.md, and names as their owners write them.
extends: substitution
message: "Say '%s' instead of '%s'."
level: error
ignorecase: false
swap:
  '[Dd]ata directory': data folder
  '[Dd]ata dir': data folder
  '[Ff]eature version': feature level
  '[Ll]og position': index
  '[Ll]og time ?stamp': log time
  '[Ss]ettled (?:records?|data)': reference data
  '[Mm]aster node|[Pp]rimary node': leader
  '[Ss]lave|[Ss]econdary node': follower
  'change stream': change feed
  rucio: Rucio
  github: GitHub
  openapi: OpenAPI
