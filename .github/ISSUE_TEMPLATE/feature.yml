name: Feature
description: Something that your chat needs and Madang does not have
labels: [enhancement]
body:
  - type: textarea
    id: need
    attributes:
      label: What do you want to build?
      description: What users of your app should be able to do, and how you do it today.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: What would the call, topic or configuration key look like?
