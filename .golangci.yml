version: "2"
run:
  timeout: 40m # .ci/run gives the linter only the processor time that the tests leave
linters:
  default: none
  enable:
    - cyclop
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - revive
    - staticcheck
    - thelper
    - unconvert
    - unparam
    - unused
    - usetesting
  settings:
    cyclop:
      max-complexity: 20
    errcheck:
      exclude-functions: # printing, and closing what was only read
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (net.Listener).Close
        - (*os.File).Close
        - (*github.com/dapple-catalogue/dapple/fsm.View).Close
        - (*github.com/cockroachdb/pebble/v2.Batch).Close
    thelper:
      tb: {name: false, begin: false}
      test: {begin: false}
    govet:
      enable: [shadow]
      settings:
        shadow:
          strict: false
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: var-naming
        - name: receiver-naming
        - name: error-return
        - name: error-strings
        - name: context-as-argument
        - name: unreachable-code
        - name: redefines-builtin-id
        - name: superfluous-else
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|Tick|NewTimer|NewTicker|AfterFunc|Sleep)$
          msg: the state machine has no clock; log time comes with the entry
        - pattern: ^(math/)?rand\..*$
          msg: the state machine has no random numbers; they come with the command
        - pattern: ^os\.(Getenv|LookupEnv|Environ)$
          msg: the state machine does not depend on the environment
  exclusions:
    generated: lax
    rules:
      # An err of its own in an inner scope is idiom; any other shadow is a finding.
      - {linters: [govet], text: 'shadow: declaration of "err" shadows'}
      # An append function takes a buffer, also where all callers of today have none.
      - {linters: [unparam], text: "`?b`? always receives `?nil`?|`?newest`? always receives"}
      # Metrics need the clock; nothing of the state comes from it.
      - {path: fsm/((entry|command)_apply|metrics)\.go, linters: [forbidigo], source: "started"}
      # The speed of compactions is not part of the state either.
      - {path: fsm/disk/compaction_throttle\.go, linters: [forbidigo]}
      # Searches use this package to read times. Only a message of the commands has the clock.
      - {path: internal/units/duration\.go, linters: [forbidigo]}
      # Only the state machine must be without clock and chance. test/house checks that this pattern has all that it imports.
      - path-except: ^(catalogue|fsm|command|internal/(halt|shell|units))/
        linters: [forbidigo]
      - path: _test\.go
        linters: [forbidigo, cyclop, errcheck, unparam]
formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      module-path: github.com/dapple-catalogue/dapple
