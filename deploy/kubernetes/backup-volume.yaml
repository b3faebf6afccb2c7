# A volume for backups, if you have no object store. docs/operate/kubernetes.md shows how the nodes mount it.
# Deleting this claim deletes all backups, unless the volume's reclaim policy is Retain.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dapple-backups
spec:
  accessModes: [ReadWriteMany] # any node can become the leader, which makes the backups
  # storageClassName: NAME
  resources:
    requests: {storage: 200Gi}
