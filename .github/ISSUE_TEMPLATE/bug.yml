name: Bug
description: Madang does something else than its documentation says
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report vulnerabilities in private, as SECURITY.md describes.
  - type: textarea
    id: happened
    attributes:
      label: What happened, and what did you expect?
      description: With the commands, packets or requests that show it, and the log lines of that time.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Output of `madang version`
    validations:
      required: true
  - type: input
    id: setup
    attributes:
      label: Setup
      description: Number of nodes, operating system, client library with its version, changed configuration keys.
