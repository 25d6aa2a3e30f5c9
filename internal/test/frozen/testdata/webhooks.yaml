# Every key of a webhook that the first release has. Nothing listens at the address.
webhooks:
  - name: all
    url: http://127.0.0.1:1/
    secret_file: testdata/webhook.secret
    events: ["message.*"]
    namespaces: [chat]
    rooms: ["support.*"]
    timeout: 10s
    concurrency: 8
    retries: [5s, 1m]
    allow_private: true
