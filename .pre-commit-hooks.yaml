- id: quorate
  name: quorate check --only-read
  description: Report errors and warnings in Quorate models without exploring any states.
  entry: quorate check --only-read --skip-non-models
  language: python
  files: \.py$
  # One process reports an error in a shared module only once.
  require_serial: true
