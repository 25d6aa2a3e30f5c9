# Three nodes of Madang. Replace chat.example.com and backup.url, and create the Secret "madang" first: see docs/operate/containers.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: madang
data:
  madang.yaml: |
    listeners:
      mqtt:
        bind: "off"
      mqtts:
        bind: ":8883"
        cert_file: /etc/madang/fullchain.pem
        key_file: /etc/madang/privkey.pem
        advertise: chat.example.com:8883
      web:
        bind: ":8443"
        cert_file: /etc/madang/fullchain.pem
        key_file: /etc/madang/privkey.pem
        advertise: chat.example.com
        pages: true
      ops:
        bind: ":8081"
        token_file: /etc/madang/ops.token
    cluster:
      bind: ":7946"
      bootstrap_expect: 3
      join: ["dns:madang-nodes:7946"]
      secret_file: /etc/madang/cluster.secret
    auth:
      users_file: /etc/madang/users
      service_keys_file: /etc/madang/service.keys
      admins: [admin]
    files:
      enabled: true # each node keeps a copy on its volume
    backup:
      url: https://s3.example.com/my-backups/chat
      credentials_file: /etc/madang/backup.credentials
      key_file: /etc/madang/backup.age
    log:
      format: json
---
# Nodes find each other here. They become ready only after that, so it lists the pods that are not ready, too.
apiVersion: v1
kind: Service
metadata:
  name: madang-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: madang
  ports:
    - {name: cluster, port: 7946}
    - {name: ops, port: 8081}
---
# Clients connect here.
apiVersion: v1
kind: Service
metadata:
  name: madang
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # keeps the client's address, by which limits count
  selector:
    app.kubernetes.io/name: madang
  ports:
    - {name: https, port: 443, targetPort: web}
    - {name: mqtts, port: 8883, targetPort: mqtts}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: madang
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: madang
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: madang
spec:
  replicas: 3
  serviceName: madang-nodes
  podManagementPolicy: Parallel # no node is ready before the others have started
  selector:
    matchLabels:
      app.kubernetes.io/name: madang
  template:
    metadata:
      labels:
        app.kubernetes.io/name: madang
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45 # preStop, and then up to 10 s for the node
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: madang
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # DoNotSchedule would refuse machines without a zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: madang
      containers:
        - name: madang
          image: madang:latest
          env:
            - name: MADANG_NODE__NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: MADANG_CLUSTER__ADVERTISE
              value: $(MADANG_NODE__NAME).madang-nodes.$(NAMESPACE).svc:7946
          # At SIGTERM the node closes its ports at once. The load balancer must have dropped the pod by then.
          lifecycle:
            preStop:
              sleep: {seconds: 20}
          ports:
            - {name: web, containerPort: 8443}
            - {name: mqtts, containerPort: 8883}
            - {name: ops, containerPort: 8081}
            - {name: cluster, containerPort: 7946}
          startupProbe:
            httpGet: {path: /livez, port: ops}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: ops}
            timeoutSeconds: 5
          # Without ?leader: a Service has no fallback, and clients can still read when the majority is lost.
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/madang, readOnly: true}
            - {name: data, mountPath: /var/lib/madang}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: madang}
              - secret: {name: madang}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
