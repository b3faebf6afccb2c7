# Settings of one node: `dapple help --all serve` lists all of them. You may delete the file with the password once the cluster is formed.
node-id: n1
data-dir: /var/lib/dapple/node
cluster-advertise: n1.example.org:7080
join: [n1.example.org:7080, n2.example.org:7080, n3.example.org:7080]
cluster-key-file: /etc/dapple/cluster-key
root-user: admin
root-password-file: /etc/dapple/root-password

# The node serves only clients on this host, until you give it a certificate:
# http-advertise: https://n1.example.org:8080
# http-tls-cert: /etc/dapple/n1.pem
# http-tls-key: /etc/dapple/n1-key.pem
# Or, in a network that may see passwords, with http:// in http-advertise:
# http-insecure: true
