# Settings of one node: `dapple serve --help` lists all of them. You may delete the file with the password once the cluster is formed.
node-id: n1
data-dir: /var/lib/dapple/node
http-advertise: http://n1.example.org:8080
cluster-advertise: n1.example.org:7080
join: [n1.example.org:7080, n2.example.org:7080, n3.example.org:7080]
cluster-key-file: /etc/dapple/cluster-key
root-user: admin
root-password-file: /etc/dapple/root-password
