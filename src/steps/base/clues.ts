import type { Clue } from './step.ts';

/** Why a file cannot be written. */
export const DISK_CLUES: readonly Clue[] = [
  {
    match: /(inotify|fsnotify).*(no space left|too many open files)/i,
    means: 'the kernel allows no more file watches; the disk is not full',
    try: 'sysctl fs.inotify shows the limits; landfall apply --only kernel sets those that Kubernetes needs',
    diagnosis: 'H92',
  },
  {
    match:
      /(?:(?<FOLDER>\/[^\s:'"]*)\/[^\s:'"/]+['"]?: )?No space left on device|You don't have enough free space|not enough free space/i,
    means: 'the disk is full',
    try: 'df -h FOLDER and df -i FOLDER show whether space or inodes are used up; du -xh -d 2 on it | sort -h | tail shows what uses the space; the package manager keeps its downloads below /var/cache',
    diagnosis: 'H89',
  },
  {
    match: /Read-only file system/i,
    means:
      'the file system is mounted read-only: the kernel does this after disk errors, or the image was built so',
    try: 'findmnt -T FILE shows the mount; dmesg | grep -i -e "i/o error" -e remount shows disk errors: if there are any, check the disk first',
  },
  {
    match: /cannot (move|remove|create) .*Operation not permitted/,
    means: 'the file or its folder is immutable (chattr +i): not even root can change it',
    try: 'lsattr -d FILE, and the same for its folder; find out what set the flag, perhaps a hardening script; then chattr -i FILE',
  },
  {
    match: /cannot (move|remove) .*Device or resource busy/,
    means: 'the file is a mount point, so it cannot be replaced',
    try: 'findmnt FILE shows the mount; umount FILE, and remove it from /etc/fstab',
  },
];

/** Text that CRI-O, containerd, kubelet and crictl print only when they pull an image. */
const PULL = String.raw`(?:container registry|(?:reading|fetching) (?:manifest|blob)|resolve reference|do request|[Pp]ull(?:ing)? (?:and unpack )?image).*`;

/** Why an image cannot be pulled. */
export const IMAGE_CLUES: readonly Clue[] = [
  ...DISK_CLUES,
  {
    match: /dial unix \S*\/(?<UNIT>[a-z]+)\.sock/,
    means: 'the container runtime is not running: nothing listens on its socket',
    try: 'systemctl status UNIT; journalctl -u UNIT -n 50; landfall apply --only runtime',
    diagnosis: 'H11',
  },
  {
    match: /(registry\.k8s\.io|pkg\.dev).*403 \(?Forbidden|403 Forbidden.*(registry\.k8s\.io|pkg\.dev)/i,
    means:
      'the registry refuses the IP address of this host: Google, which runs registry.k8s.io, blocks some hosting networks',
    try: 'curl -sI https://registry.k8s.io/v2/ on this host and on another; if only this one is refused, use a registry mirror',
    diagnosis: 'H25',
  },
  {
    match: /toomanyrequests: |pull rate limit|429 Too Many Requests/,
    means: 'the registry limits the downloads from each IP address, and this host has reached the limit',
    try: 'wait some hours, use a mirror, or log in to the registry',
    diagnosis: 'H26',
  },
  {
    match: /reading manifest latest in|:latest\b.*(manifest unknown|not found)/i,
    means:
      'the image has no tag, or the tag latest, which means the same, and the registry has no such tag. An image with the tag latest can also change without notice',
    try: "set a release, docker.io/library/nginx:1.28.0, or a digest; kubectl get pods -A -o jsonpath='{..image}' | tr ' ' '\\n' | sort -u lists the images in use",
    diagnosis: 'H42',
  },
  {
    match: /manifest unknown|not found: manifest|name unknown|repository does not exist/i,
    means: 'the registry, or a mirror in front of it, does not have this image',
    try: 'check the version and the mirrors in cluster.yaml',
  },
  {
    match: /short-name|ambiguous list/i,
    means: 'the image name does not contain a registry, and the container runtime does not guess one',
    try: 'use the full name: docker.io/library/nginx:1.28.0',
    diagnosis: 'H27',
  },
  {
    match:
      /unauthorized: |requested access to the resource is denied|no basic auth credentials|from registry 403|(HEAD|GET) request.*403/,
    means:
      'the registry refuses access to this image: it requires a login, the credentials are wrong, or the image does not exist',
    try: 'check the logins under registries in cluster.yaml; crictl pull --creds USER:PASSWORD IMAGE tests other credentials',
  },
  {
    match: new RegExp(`${PULL}x509: certificate signed by unknown authority`),
    means:
      "this host does not trust the authority that issued the registry's certificate: the connection goes through a proxy or a private mirror",
    try: 'add the CA certificate of the proxy or mirror to trust in cluster.yaml, then run landfall apply',
    diagnosis: 'H95',
  },
  {
    match: new RegExp(`${PULL}x509: certificate has expired or is not yet valid`),
    means:
      "the registry's certificate is not valid at the time that this host shows: the clock is wrong, or the certificate has expired",
    try: 'date; chronyc tracking; compare with another host',
    diagnosis: 'H03',
  },
  {
    match: new RegExp(
      `${PULL}(?:no such host|server misbehaving|no route to host|unreachable|refused|i/o timeout|TLS handshake timeout|deadline exceeded|Client\\.Timeout)`,
    ),
    means: 'this host cannot reach the registry',
    try: 'test the connection on this host: curl -sI https://registry.k8s.io/v2/',
  },
  {
    match: new RegExp(`${PULL}(?:50[0234] [A-Z]|unexpected (?:HTTP )?status)`),
    means: 'the registry, or a proxy in front of it, answers with an error',
    try: 'wait a few minutes, then run landfall apply again; if it still fails, check the proxy or mirror in use',
  },
];

/** What kubectl prints when the API server does not answer in time: an extended regular expression, for shell and for clues. */
export const TIMED_OUT = 'context deadline exceeded|Client\\.Timeout|TLS handshake timeout|i/o timeout';

/** Why the API server does not answer kubectl, or refuses a request. */
export const API_CLUES: readonly Clue[] = [
  {
    match: /failed calling webhook|failed to call webhook/i,
    means: 'the webhook of an add-on must approve this change, and the webhook does not answer',
    try: 'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations; start the pods of the webhook in the message, or delete its configuration until they run',
    diagnosis: 'H83',
  },
  {
    match: /dial tcp \S*:10250|error dialing backend/,
    means:
      'the API server cannot reach the kubelet of a node, which runs commands in pods and serves their logs',
    try: 'on the control plane: curl -k https://NODE:10250/healthz; on the node: systemctl status kubelet; firewalls must allow TCP port 10250',
    diagnosis: 'H99',
  },
  {
    match:
      /The connection to the server \S+ was refused|:6443: connect: connection refused|https:\/\/\S+\/(apis?|readyz|livez|healthz)\b.*connection refused/,
    means: 'no API server listens at this address: it has stopped, or has not started yet',
    try: 'on the control plane: crictl ps -a | grep -e apiserver -e etcd; crictl logs ID for the container that exited; journalctl -u kubelet -n 50',
    diagnosis: 'H34',
    isConsequence: true,
  },
  {
    match: /Unable to connect to the server.*(no such host|no route to host|unreachable)/,
    means: 'this host cannot reach the address of the API server',
    try: 'getent hosts NAME, with the endpoint from cluster.yaml; ip route get ADDRESS',
    diagnosis: 'H35',
  },
  {
    match: new RegExp(TIMED_OUT, 'i'),
    means: 'the API server does not answer in time: it hangs, or its host or disk is overloaded',
    try: 'uptime; crictl ps -a | grep -e apiserver -e etcd; crictl logs ID, and look for "took too long"',
    diagnosis: 'H82',
    isConsequence: true,
  },
  {
    match: /x509: certificate has expired or is not yet valid/i,
    means: 'a certificate has expired, or the clock is wrong',
    try: 'date; kubeadm certs check-expiration; kubeadm certs renew all',
    diagnosis: 'H67',
  },
  {
    match: /x509: certificate signed by unknown authority/i,
    means: 'the kubeconfig belongs to another cluster, or the CA was replaced while the cluster was running',
    try: 'compare the CA in /etc/kubernetes/admin.conf with /etc/kubernetes/pki/ca.crt',
    diagnosis: 'H66',
  },
  {
    match: /x509: certificate is valid for .*, not /i,
    means: "the API server's certificate does not list the address that the client used",
    try: 'openssl x509 -in /etc/kubernetes/pki/apiserver.crt -noout -ext subjectAltName',
    diagnosis: 'H68',
  },
  {
    match: /\bUnauthorized\b|must be logged in to the server/,
    means: 'the API server does not accept the credentials in /etc/kubernetes/admin.conf',
    try: 'kubeadm certs check-expiration; after a restore, all control planes need the same sa.key',
    diagnosis: 'H71',
  },
];
