# Runs one command on the volume of a stopped node, or on the backups. docs/operate/kubernetes.md has the commands.
# Enter the image, the command in args, and the node's volume in claimName.
apiVersion: v1
kind: Pod
metadata:
  name: dapple-maintenance # without the label app, so that no service and no budget counts it as a node
spec:
  restartPolicy: Never
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: dapple
      image: registry.example.org/dapple:VERSION
      args: [version]
      envFrom:
        - secretRef: {name: dapple-backup-settings, optional: true}
      resources:
        requests: {cpu: "1", memory: 2Gi}
        limits: {memory: 4Gi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
        # - {name: backups, mountPath: /backups, readOnly: true}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-dapple-0}}
    # - {name: backups, persistentVolumeClaim: {claimName: dapple-backups}}
    - {name: tmp, emptyDir: {}}
