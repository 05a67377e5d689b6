# Three Millrace nodes, Prometheus and Grafana: `docker compose up --build`. docs/docker.md has the rest.
name: millrace

x-node: &node
  image: millrace:0.13.0
  command: ['-c', '/etc/millrace/millrace.conf']
  restart: unless-stopped
  # Time to hand over what the node leads, and to answer its clients.
  stop_grace_period: 60s
  read_only: true
  tmpfs: ['/tmp']
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # Healthy means caught up, so `docker compose up --wait n1` returns when the next node may be restarted.
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:8222/healthz?ready=1').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    timeout: 10s
    start_period: 1h

# The login for commands about servers. Without ADMIN_PASSWORD, each container generates a password.
x-system-user: &system-user
  MILLRACE_SYSTEM_USER: admin
  MILLRACE_SYSTEM_PASSWORD: ${ADMIN_PASSWORD:-}
  MILLRACE_SYSTEM_PASSWORD_FILE: /tmp/system-password

services:
  # Only this service builds the image: builds that run at the same time can't write the same tag.
  n1:
    <<: *node
    build: { context: ., args: [MILLRACE_COMMIT] }
    environment: { <<: *system-user, SERVER_NAME: n1 }
    ports: ['127.0.0.1:4222:4222', '127.0.0.1:8222:8222', '127.0.0.1:1883:1883']
    volumes: ['n1:/data', './deploy/compose:/etc/millrace:ro']
  n2:
    <<: *node
    pull_policy: never
    depends_on: [n1]
    environment: { <<: *system-user, SERVER_NAME: n2 }
    ports: ['127.0.0.1:4223:4222', '127.0.0.1:8223:8222', '127.0.0.1:1884:1883']
    volumes: ['n2:/data', './deploy/compose:/etc/millrace:ro']
  n3:
    <<: *node
    pull_policy: never
    depends_on: [n1]
    environment: { <<: *system-user, SERVER_NAME: n3 }
    ports: ['127.0.0.1:4224:4222', '127.0.0.1:8224:8222', '127.0.0.1:1885:1883']
    volumes: ['n3:/data', './deploy/compose:/etc/millrace:ro']

  prometheus:
    image: prom/prometheus:v3.13.3
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --web.user-assets=/srv/millrace # the runbooks, to which the alerts link
    restart: unless-stopped
    ports: ['127.0.0.1:9090:9090']
    volumes: ['prometheus:/prometheus', './deploy/monitoring:/etc/prometheus:ro', './docs:/srv/millrace/docs:ro']

  grafana:
    image: grafana/grafana:13.2.3
    restart: unless-stopped
    environment:
      # Whoever reaches the port may look; changing something takes the user admin.
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      # Its password is random. docs/docker.md says how to set your own.
      GF_SECURITY_ADMIN_PASSWORD__FILE: /proc/sys/kernel/random/uuid
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/millrace/dashboards/cluster.json
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - grafana:/var/lib/grafana
      - ./deploy/monitoring/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/monitoring/dashboards:/var/lib/millrace/dashboards:ro

volumes: { n1: {}, n2: {}, n3: {}, prometheus: {}, grafana: {} }
