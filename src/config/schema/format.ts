/**
 * The formats of values that Landfall uses in commands, files and certificates. Each pattern matches one whole line,
 * and no value can begin with a hyphen. So a valid value is never read as an option or as several words.
 */

/** An RFC 1123 label: the name of a Kubernetes node, or one part of a DNS name. */
export const NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** `1.36` or `1.36.3`. */
export const VERSION = /^1\.(0|[1-9]\d?)(\.(0|[1-9]\d{0,2}))?$/;

/** Four decimal numbers, 0 to 255, without leading zeros. */
export const IPV4 = /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){3}(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)$/;

/**
 * An IPv4 address and a prefix length. A later check, with a better explanation, tests that it is the first address
 * of the network.
 */
export const CIDR =
  /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){3}(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\/(3[0-2]|[12]?\d)$/;

/** An RFC 1123 subdomain of at most 253 characters. */
export const DOMAIN =
  /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$/;

/** A subdomain or an address, with or without a port. */
export const ENDPOINT =
  /^(?=[^:]{1,253}(:|$))[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*(:[1-9]\d{0,4})?$/;

/** The name of a network device in Linux: at most 15 characters. */
export const DEVICE = /^[A-Za-z0-9][A-Za-z0-9_.@-]{0,14}$/;

/** A host for ssh: an address, a name, or an alias, which can contain underscores and capital letters. */
export const ADDRESS = /^[A-Za-z0-9_][A-Za-z0-9._-]{0,252}$/;

/** A login name that useradd or a directory service accepts. */
export const USER = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}$/;

/**
 * The path of a file, in one line. ssh would expand `%h` and `${HOME}` and interpret quotes and backslashes, and a
 * shell would interpret the other characters that are forbidden here.
 */
export const PATH = /^(?!-)[^\u0000-\u001f\u007f-\u009f\u2028\u2029"$%`\\]{1,4096}$/;

/** A public key as in known_hosts, of a type that OpenSSH still accepts. */
export const HOST_KEY =
  /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{40,}={0,2}$/;

/** The value of a label if it is not empty, and the last part of its key: at most 63 characters. */
const LABEL_WORD = '[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?';
const LABEL_NAME = `([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*\\/)?${LABEL_WORD}`;

/** The key of a label or taint: at most 63 characters, after an optional DNS name and a slash. */
export const LABEL_KEY = new RegExp(`^${LABEL_NAME}$`);

/** The value of a label. It can be empty. */
export const LABEL_VALUE = new RegExp(`^(${LABEL_WORD})?$`);

/** A taint as for `kubectl taint`: `dedicated=db:NoSchedule`, or without a value `dedicated:NoExecute`. */
export const TAINT = new RegExp(`^${LABEL_NAME}(=${LABEL_WORD})?:(NoSchedule|PreferNoSchedule|NoExecute)$`);

/** A size as in journald.conf. */
export const JOURNAL_SIZE = /^[1-9]\d{0,5}[KMGT]$/;

/** The size of a log file, as Kubernetes writes it. */
export const QUANTITY = /^[1-9]\d{0,5}(Ki|Mi|Gi)$/;

/** The maximum size of the etcd database. The default of etcd is 2Gi; above 8Gi, etcd logs a warning. */
export const ETCD_QUOTA = /^([2-9]|1[0-6])Gi$/;

/** A package name of Debian or Ubuntu: Debian policy 5.6.1. */
export const PACKAGE = /^[a-z0-9][a-z0-9+.-]{1,100}$/;

/** `once`, `never`, or a number of days: `30d`. */
export const UPGRADE = /^(once|never|[1-9]\d{0,2}d)$/;

const REGISTRY_HOST =
  '[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*(:[1-9]\\d{0,4})?';
const REPOSITORY_PART = '[a-z0-9]+((\\.|_|__|-+)[a-z0-9]+)*';

/** A registry or a part of it, as in the name of an image: `ghcr.io`, `mirror.example.com:5000/k8s`. */
export const REGISTRY = new RegExp(`^(?=.{1,255}$)${REGISTRY_HOST}(/${REPOSITORY_PART})*$`);

/** A user name for a registry. In Harbor, names of robots begin with `robot$`; other registries use mail addresses. */
export const REGISTRY_USER = /^[A-Za-z0-9_][A-Za-z0-9_.@$+/=-]{0,254}$/;

/**
 * The URL of a proxy. It may contain a user name and password here: a later check rejects them without showing them.
 */
export const PROXY =
  /^https?:\/\/([^@/"'\s\\$%`]*@)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*(:[1-9]\d{0,4})?\/?$/;

/** An exception from the proxy: a name, a domain that begins with a dot, an address or a network. */
export const NO_PROXY =
  /^(?=.{1,253}$)\.?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*(\/(3[0-2]|[12]?\d))?$/;

/** The issuer of tokens: an https URL without query and fragment, as OpenID Connect requires. */
export const ISSUER =
  /^(?=.{1,512}$)https:\/\/[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*(:[1-9]\d{0,4})?(\/[A-Za-z0-9][A-Za-z0-9._-]*)*$/;
/** An IPv4 address or network. */
export const SUBNET =
  /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){3}(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\/(3[0-2]|[12]?\d))?$/;

/** A source in the firewall rules: the nodes, the pods, an address or a network. */
export const SOURCE = new RegExp(`^(nodes|pods)$|${SUBNET.source}`);

/** An environment variable. */
export const VARIABLE = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/** An exact version of a Helm chart. */
export const CHART_VERSION = /^v?\d{1,9}\.\d{1,9}\.\d{1,9}([-+][\w.+-]{1,64})?$/;
