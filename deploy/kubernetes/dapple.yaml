# Three nodes of Dapple. Before you apply it, push the image to your registry, name it below, and make the secret:
#   kubectl create secret generic dapple --from-file=cluster-key=<(dapple cluster-key) --from-literal=root-password=...
# These nodes make no backups until you follow "Back up" in docs/operate/kubernetes.md. Read it first if you replace an earlier manifest.
apiVersion: v1
kind: Service
metadata:
  name: dapple-nodes
  labels: {app: dapple}
spec:
  # The nodes find each other by name, also while none is ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: dapple}
  ports:
    - {name: cluster, port: 7080}
    - {name: http, port: 8080} # for logins and old data without a majority
---
apiVersion: v1
kind: Service
metadata:
  name: dapple
  labels: {app: dapple, clients: "true"}
spec:
  selector: {app: dapple}
  ports:
    - {name: http, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dapple
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: dapple}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dapple
spec:
  serviceName: dapple-nodes
  replicas: 3
  # A new cluster forms once all three nodes have found each other, so none can wait for another one to be ready.
  # A rolling update then stops a healthy pod even while another one is down: change this object only while all are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: dapple}
  template:
    metadata:
      labels: {app: dapple}
    spec:
      terminationGracePeriodSeconds: 30
      enableServiceLinks: false # their variables would look like settings: they begin with DAPPLE_ too
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch # a node keeps its folder to itself, and would narrow the permissions after each start
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: dapple}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # a cluster with one zone, or without zones, must run the pods too
          labelSelector:
            matchLabels: {app: dapple}
      containers:
        - name: dapple
          image: registry.example.org/dapple:VERSION
          ports:
            - {name: http, containerPort: 8080}
            - {name: cluster, containerPort: 7080}
          envFrom:
            - secretRef: {name: dapple-backup-settings, optional: true}
          env:
            - name: DAPPLE_NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: DAPPLE_DATA_DIR, value: /data/node}
            - {name: DAPPLE_CLUSTER_ADVERTISE, value: "$(DAPPLE_NODE_ID).dapple-nodes:7080"}
            - {name: DAPPLE_HTTP_ADVERTISE, value: "http://dapple:8080"}
            - {name: DAPPLE_HTTP_INSECURE, value: "true"} # passwords cross the pods' network unencrypted
            - {name: DAPPLE_JOIN, value: "dns+dapple-nodes:7080"}
            - {name: DAPPLE_BOOTSTRAP_EXPECT, value: "3"}
            - {name: DAPPLE_CLUSTER_KEY_FILE, value: /secret/cluster-key}
            - {name: HOME, value: /tmp} # for `dapple login` in a pod
            - {name: DAPPLE_ROOT_USER, value: admin}
            - name: DAPPLE_ROOT_PASSWORD
              valueFrom: {secretKeyRef: {name: dapple, key: root-password}}
            # Only for a pod that joins with an empty volume: add the key to the secret, and delete that pod.
            - name: DAPPLE_JOIN_TOKEN
              valueFrom: {secretKeyRef: {name: dapple, key: join-token, optional: true}}
          lifecycle:
            preStop: {sleep: {seconds: 5}} # until the service no longer sends clients here; needs Kubernetes 1.30
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 3 # /readyz may wait 2 s for the leader
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            # - {name: backups, mountPath: /backups}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        # - {name: backups, persistentVolumeClaim: {claimName: dapple-backups}}
        - name: secret
          secret:
            secretName: dapple
            defaultMode: 0440
            items:
              - {key: cluster-key, path: cluster-key}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
