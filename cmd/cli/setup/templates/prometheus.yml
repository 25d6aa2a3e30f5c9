# Written by `madang init`. Add this job to your prometheus.yml, and copy madang.token to the directory of that file.
scrape_configs:
  - job_name: madang
    scrape_interval: 15s
    authorization:
      credentials_file: madang.token
    static_configs:
      - targets: {{list (.Addresses "8081")}}
