version: "2"

run:
  build-tags: [real]
  timeout: 60m # make nightly gives the linter only the idle time of the processors

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - godot
    - govet
    - ineffassign
    - modernize
    - revive
    - sloglint
    - staticcheck
    - unused
  settings:
    depguard:
      # internal/arch checks the imports inside the module. These rules forbid outside packages.
      rules:
        everywhere:
          deny:
            - pkg: io/ioutil
              desc: deprecated; io and os have its functions
            - pkg: log$
              desc: a *slog.Logger is passed in
            - pkg: math/rand$
              desc: math/rand/v2, or crypto/rand for anything a client could guess
            - pkg: github.com/pkg/errors
              desc: fmt.Errorf with %w
            - pkg: golang.org/x/exp
              desc: the standard library has what we need of it
        not-in-tests:
          files: ["!$test"]
          deny:
            - pkg: github.com/mochi-mqtt/server/v2$
              desc: only its codec is used; sessions and delivery are ours
            - pkg: testing
              desc: for tests, and for packages that serve tests
            - pkg: github.com/google/go-cmp
              desc: for tests; it may panic
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*os.File).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    forbidigo:
      forbid:
        - pattern: ^http\.(Get|Head|Post|PostForm|DefaultClient)$
          msg: the whole process shares its connections; tests use webtest.Client
    godot:
      scope: declarations
    modernize:
      disable: [embedlit] # naming the embedded type in a literal is as clear, and most literals here do
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments: [disableStutteringCheck]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: waitgroup-by-value
    sloglint:
      no-mixed-args: true
      no-global: all
      static-msg: true
      key-naming-case: snake
    staticcheck:
      checks: ["all", "-ST1000", "-QF1001", "-QF1008"]
  exclusions:
    presets: [std-error-handling]
    rules:
      # Helper packages for tests may import testing.
      - path: (test|testcluster)/
        linters: [depguard]
        text: for tests
      # These packages restore the standard logger.
      - path: internal/stdlog/
        linters: [depguard]
        text: is passed in
      # A test may leave a deferred Close unchecked.
      - path: _test\.go
        linters: [errcheck]

formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      module-path: github.com/madang-chat/madang
      extra-rules: false
