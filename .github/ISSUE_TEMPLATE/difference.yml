name: A server differs from upstream
description: The embedded ZooKeeper, Mesos, Marathon or Mesos-DNS answers otherwise than the upstream program
labels: [compatibility]
body:
  - type: input
    id: real
    attributes:
      label: Which upstream program and version do you compare with?
    validations:
      required: true
  - type: textarea
    id: request
    attributes:
      label: The request, or the client and what it does
    validations:
      required: true
  - type: textarea
    id: answers
    attributes:
      label: What upstream answers, and what devcluster answers
    validations:
      required: true
