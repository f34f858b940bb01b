name: Something doesn't work
description: A command, a cluster or one of its servers doesn't do what it should
labels: [bug]
body:
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: With the command and all that it printed.
    validations:
      required: true
  - type: textarea
    id: repeat
    attributes:
      label: How can it be repeated?
      description: The smallest `devcluster.yml` and app definition that show it.
  - type: textarea
    id: doctor
    attributes:
      label: Output of `devcluster doctor --verbose`
      render: text
    validations:
      required: true
  - type: markdown
    attributes:
      value: >-
        `devcluster support-bundle` collects logs and settings of a cluster. It removes passwords and lists what it
        holds; please look through it before you attach it.
