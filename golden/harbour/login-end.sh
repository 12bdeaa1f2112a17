#!/bin/sh
# harbour · cp-0 · Close the old SSH access

# A record: the byte 036 octal, the step's number, a word, and texts in base64. All else on the stream is output.
say() { printf '\036%s\n' "$*"; }
b64() { [ -z "$1" ] || printf '%s' "$1" | base64 -w0; }

# A probe is run once, however many readings ask for it, until a step is made. What it complains about, it tells each of them; and when
# timeout has ended it, which says nothing, that.
probe() {
  [ -e "$tmp/probes/$1.over" ] || {
    "probe_$1" >"$tmp/probes/$1" 2>"$tmp/probes/$1.note" || [ $? -ne 124 ] || echo 'no answer in time' >>"$tmp/probes/$1.note"
    : >"$tmp/probes/$1.over"
  }
  [ ! -s "$tmp/probes/$1.note" ] || cat "$tmp/probes/$1.note" >&2
  cat "$tmp/probes/$1"
}

half=
# What the reading of step $1 prints now, in $reading; what it complains about, in $tmp/note.
look() { reading=$("read_$1" 2>"$tmp/note$half" </dev/null); }
note() { tail -c 2000 "$tmp/note$half" | base64 -w0; }

slot() { cat "$tmp/slots/$1"; }
gave() { [ -e "$given/$1" ]; }
give() { ( umask 077; mkdir -p "$given"; printf '%s' "$2" >"$given/.$1"; mv "$given/.$1" "$given/$1" ); }

stopped=
# The steps that did not come right or were not tried: a check that needs one of them can only repeat the news, or wait in vain.
lost=' '
missed() { lost="$lost$1 "; }
# Seconds that no setting of the clock moves, where the system has them.
clock() { if [ -r /proc/uptime ]; then IFS='. ' read -r t _ </proc/uptime; else t=$(date +%s); fi; }
# Makes step $1, and leaves in $status how it ended. What may be made again is, when it has failed with the words of that, for up to $2
# seconds.
bring() {
  eval "again=\${again_$1-}"
  if [ -z "$again" ]; then ( set -eu; "make_$1" ) </dev/null 2>&1; status=$?; return; fi
  clock; begun=$t
  while :; do
    { ( set -eu; "make_$1" ) </dev/null 2>&1; echo "$?" >"$tmp/status"; } | tee "$tmp/said"
    status=$(cat "$tmp/status"); clock
    if [ "$status" -eq 0 ] || [ -e "$stop" ] || [ $((t - begun)) -ge "$2" ] || ! grep -qE -e "$again" "$tmp/said"; then break; fi
    echo 'no answer in time: trying again'; sleep 1
  done
  rm -f "$tmp/said"
}
# step NUMBER make|check SECONDS: look; when it is not as wanted, make it; look again until it is or the time is over, soon at
# first and then every second.
step() {
  n=$1; kind=$2; within=$3
  if [ -e "$stop" ]; then say "$n" skipped stop; return; fi
  if [ "$stopped" = held ]; then return; fi
  if [ "$stopped" = make ]; then missed "$n"; say "$n" skipped; return; fi
  eval "needs=\${after_$n-}"
  for need in $needs; do case $lost in *" $need "*) missed "$n"; say "$n" skipped; return ;; esac; done
  look "$n"; eval "want=\$want_$n"
  if [ "$reading" = "$want" ]; then say "$n" right; return; fi
  # After a check that failed nothing is changed, but what is right already is no reason to leave out the checks that need it.
  if [ -n "$stopped" ] && [ "$kind" = make ]; then missed "$n"; say "$n" skipped; return; fi
  if [ "$4" = hold ]; then
    if serves >/dev/null 2>&1; then say "$n" held serving; else say "$n" held idle; fi
    stopped=held; return
  fi
  if [ "$kind" = make ]; then
    say "$n" differs "$(b64 "$reading")" "$(note)"
    bring "$n" "$within"
    rm -f "$tmp"/probes/*
    look "$n"
    if [ "$status" -ne 0 ]; then say "$n" failed "$status" "$(b64 "$reading")" "$(note)"; stopped=make; return; fi
  fi
  clock; begun=$t; waited=0; told=-10; last=; pause=0.2
  while [ "$reading" != "$want" ] && [ "$waited" -lt "$within" ]; do
    if [ "$reading" != "$last" ] || [ $((waited - told)) -ge 10 ]; then
      say "$n" waiting "$waited" "$(b64 "$reading")" "$(note)"; last=$reading; told=$waited
    fi
    if [ -e "$stop" ]; then break; fi
    sleep "$pause"; rm -f "$tmp"/probes/*; look "$n"
    case $pause in 0.2) pause=0.4 ;; 0.4) pause=0.7 ;; *) pause=1 ;; esac
    clock; waited=$((t - begun))
  done
  if [ "$reading" = "$want" ]; then if [ "$kind" = make ]; then say "$n" made; else say "$n" right; fi
  elif [ "$kind" = make ]; then say "$n" unproven "$(b64 "$reading")" "$(note)"; stopped=make
  else missed "$n"; say "$n" wrong "$(b64 "$reading")" "$(note)"; if [ -z "$stopped" ]; then stopped=check; fi; fi
}

# ── 1 login/port: Close the old SSH port
# Without this step, sshd stays reachable on the old port, where attackers try to log in. The host closes it only after a login through the new port has succeeded.
read_1() {
echo "listens on $(ss -Hltnp | awk -v held="$(systemctl show -p Listen --value ssh.socket 2>/dev/null | tr '\n' ' ')" '
  BEGIN { n = split(held, words, " "); for (i = 1; i <= n; i++) if (words[i] ~ /[0-9]$/) { sub(/.*:/, "", words[i]); mine[words[i]] = 1 } }
  $4 ~ /^(127\.|\[::1\])/ { next }
  { port = $4; sub(/.*:/, "", port) }
  /"sshd"/ || (/"systemd"/ && port in mine) { print port }' | sort -nu | tr '\n' ' ' | sed 's/ $//')"
echo "at boot: $(sshd -T 2>/dev/null | sed -n 's/^listenaddress .*:\([0-9]*\)$/\1/p' | sort -nu | tr '\n' ' ' | sed 's/ $//')"
if [ -e /run/landfall-ssh/armed ]; then echo 'on trial: the old port returns unless a login succeeds'; else echo 'confirmed'; fi
}
want_1='listens on 22322
at boot: 22322
confirmed'
make_1() {
( umask 022; mkdir -p /run/landfall-ssh )
exec 9>>/run/landfall-ssh/lock
flock 9
if [ -z "$(find /run/landfall-ssh/proven -mmin -10 2>/dev/null)" ]; then
  echo 'no recent login from outside is recorded, so no access is closed'; exit 1
fi
read -r user port </run/landfall-ssh/proven
if [ "$port" != 22322 ]; then echo "the recorded login used port $port, "'not 22322'; exit 1; fi
if ! [ -e /run/landfall-ssh/armed ]; then
  rm -rf /run/landfall-ssh/kept
  for path in /etc/ssh/sshd_config.d/00-landfall-port.conf /etc/systemd/system/ssh.socket.d/zz-landfall-port.conf; do
    if [ -e "$path" ]; then mkdir -p /run/landfall-ssh/kept"$(dirname "$path")"; cp -a "$path" /run/landfall-ssh/kept"$path"; fi
  done
  cat >/run/landfall-ssh/back <<'END'
[ -e /run/landfall-ssh/armed ] || exit 0
rm -f /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall
if [ -e /run/landfall-ssh/kept/etc/ssh/sshd_config.d/00-landfall-port.conf ]; then
  cp -a /run/landfall-ssh/kept/etc/ssh/sshd_config.d/00-landfall-port.conf /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall
  sync /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall /etc/ssh/sshd_config.d/00-landfall-port.conf
else
  rm -f /etc/ssh/sshd_config.d/00-landfall-port.conf
fi
rm -f /etc/systemd/system/ssh.socket.d/.zz-landfall-port.conf.landfall
if [ -e /run/landfall-ssh/kept/etc/systemd/system/ssh.socket.d/zz-landfall-port.conf ]; then
  cp -a /run/landfall-ssh/kept/etc/systemd/system/ssh.socket.d/zz-landfall-port.conf /etc/systemd/system/ssh.socket.d/.zz-landfall-port.conf.landfall
  sync /etc/systemd/system/ssh.socket.d/.zz-landfall-port.conf.landfall
mv -fT /etc/systemd/system/ssh.socket.d/.zz-landfall-port.conf.landfall /etc/systemd/system/ssh.socket.d/zz-landfall-port.conf
else
  rm -f /etc/systemd/system/ssh.socket.d/zz-landfall-port.conf
fi
systemctl reload-or-restart ssh.service
rm -rf /run/landfall-ssh/proven /run/landfall-ssh/armed /run/landfall-ssh/kept
END
: >/run/landfall-ssh/armed
fi
systemctl stop landfall-ssh-back.timer 2>/dev/null || :
systemd-run --quiet --collect --unit=landfall-ssh-back --description='Landfall: put the old ssh port back' \
  --on-active=180 --timer-property=AccuracySec=1s flock /run/landfall-ssh/lock /bin/sh /run/landfall-ssh/back
mkdir -p /etc/ssh/sshd_config.d
{ echo '# Written by Landfall: where sshd listens (host.ssh.port).'; for port in 22322; do echo "Port $port"; done; } >/etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall
sync /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-port.conf.landfall /etc/ssh/sshd_config.d/00-landfall-port.conf
sshd -t || { sh /run/landfall-ssh/back; rm -rf /run/landfall-ssh/armed /run/landfall-ssh/kept
systemctl stop landfall-ssh-back.timer 2>/dev/null || :; exit 1; }
systemctl reload-or-restart ssh.service
tries=0
until now=$(ss -Hltnp | awk -v held="$(systemctl show -p Listen --value ssh.socket 2>/dev/null | tr '\n' ' ')" '
  BEGIN { n = split(held, words, " "); for (i = 1; i <= n; i++) if (words[i] ~ /[0-9]$/) { sub(/.*:/, "", words[i]); mine[words[i]] = 1 } }
  $4 ~ /^(127\.|\[::1\])/ { next }
  { port = $4; sub(/.*:/, "", port) }
  /"sshd"/ || (/"systemd"/ && port in mine) { print port }' | sort -nu | tr '\n' ' ' | sed 's/ $//'); [ "$now" = "22322" ] || [ "$tries" -eq 50 ]; do tries=$((tries + 1)); sleep 0.2; done
if [ "$now" != "22322" ]; then
  echo "sshd listens on ${now:-no port}, not on "22322
  sh /run/landfall-ssh/back; rm -rf /run/landfall-ssh/armed /run/landfall-ssh/kept
systemctl stop landfall-ssh-back.timer 2>/dev/null || :; exit 1
fi
rm -rf /run/landfall-ssh/armed /run/landfall-ssh/kept
systemctl stop landfall-ssh-back.timer 2>/dev/null || :
}

# ── 2 login/passwords: Disable SSH logins with passwords
# On a public address, attackers try passwords every few seconds. With password logins, a weak password gives them access to the host.
read_2() {
# sshd -T prints prohibit-password by its old name.
all=$(sshd -T -C user=anybody,host=localhost,addr=127.0.0.1 2>&1 | sed 's/^\(permitrootlogin\) without-password$/\1 prohibit-password/')
for pair in 'passwordauthentication no' 'kbdinteractiveauthentication no'; do
  key=${pair% *}
  has=$(printf '%s\n' "$all" | sed -n "s/^$key //p")
  if [ "$key $has" = "$pair" ]; then echo "$pair"
  else
    says=$(grep -Eils "^[[:space:]]*${key}[[:space:]=]" /etc/ssh/sshd_config.d/*.conf /etc/ssh/sshd_config | head -n 1)
    echo "$key ${has:-$all}${says:+, set in $says}"
  fi
done
newer=
if systemctl -q is-active ssh.service; then
  since=$(systemctl show -p StateChangeTimestamp --value --timestamp=us+utc ssh.service)
  newer=$(find /etc/ssh/sshd_config /etc/ssh/sshd_config.d -newermt "$since" 2>/dev/null | head -n 1)
fi
if [ -n "$newer" ]; then echo "sshd has not read $newer yet"; else echo 'sshd has read its files'; fi
}
want_2='passwordauthentication no
kbdinteractiveauthentication no
sshd has read its files'
make_2() {
( umask 022; mkdir -p /run/landfall-ssh )
exec 9>>/run/landfall-ssh/lock
flock 9
if [ -z "$(find /run/landfall-ssh/proven -mmin -10 2>/dev/null)" ]; then
  echo 'no recent login from outside is recorded, so no access is closed'; exit 1
fi
read -r user port </run/landfall-ssh/proven
:
mkdir -p /etc/ssh/sshd_config.d
cat >/etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall <<'END'
# Written by Landfall. sshd takes the first value it reads: this file is read before others.
PasswordAuthentication no
KbdInteractiveAuthentication no
END
chmod 0644 /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall
sync /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall /etc/ssh/sshd_config.d/00-landfall-passwords.conf
sshd -t || { rm -f /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall
if [ -e /var/lib/landfall/before/etc/ssh/sshd_config.d/00-landfall-passwords.conf ]; then
  cp -a /var/lib/landfall/before/etc/ssh/sshd_config.d/00-landfall-passwords.conf /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall
  sync /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-passwords.conf.landfall /etc/ssh/sshd_config.d/00-landfall-passwords.conf
else
  rm -f /etc/ssh/sshd_config.d/00-landfall-passwords.conf
fi; exit 1; }
if systemctl -q is-active ssh.socket; then
  if systemctl -q is-active ssh.service; then systemctl stop ssh.service; fi
mkdir -p /run/sshd
elif systemctl -q is-active ssh.service; then systemctl reload ssh.service; fi
}

# ── 3 login/root: Allow root logins only with a key
# Every attacker knows the user name root, and its password gives full control of the host. A key cannot be guessed.
read_3() {
# sshd -T prints prohibit-password by its old name.
all=$(sshd -T -C user=root,host=localhost,addr=127.0.0.1 2>&1 | sed 's/^\(permitrootlogin\) without-password$/\1 prohibit-password/')
for pair in 'permitrootlogin prohibit-password'; do
  key=${pair% *}
  has=$(printf '%s\n' "$all" | sed -n "s/^$key //p")
  if [ "$key $has" = "$pair" ]; then echo "$pair"
  else
    says=$(grep -Eils "^[[:space:]]*${key}[[:space:]=]" /etc/ssh/sshd_config.d/*.conf /etc/ssh/sshd_config | head -n 1)
    echo "$key ${has:-$all}${says:+, set in $says}"
  fi
done
newer=
if systemctl -q is-active ssh.service; then
  since=$(systemctl show -p StateChangeTimestamp --value --timestamp=us+utc ssh.service)
  newer=$(find /etc/ssh/sshd_config /etc/ssh/sshd_config.d -newermt "$since" 2>/dev/null | head -n 1)
fi
if [ -n "$newer" ]; then echo "sshd has not read $newer yet"; else echo 'sshd has read its files'; fi
}
want_3='permitrootlogin prohibit-password
sshd has read its files'
make_3() {
( umask 022; mkdir -p /run/landfall-ssh )
exec 9>>/run/landfall-ssh/lock
flock 9
if [ -z "$(find /run/landfall-ssh/proven -mmin -10 2>/dev/null)" ]; then
  echo 'no recent login from outside is recorded, so no access is closed'; exit 1
fi
read -r user port </run/landfall-ssh/proven
:
mkdir -p /etc/ssh/sshd_config.d
cat >/etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall <<'END'
# Written by Landfall. sshd takes the first value it reads: this file is read before others.
PermitRootLogin prohibit-password
END
chmod 0644 /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall
sync /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall /etc/ssh/sshd_config.d/00-landfall-root.conf
sshd -t || { rm -f /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall
if [ -e /var/lib/landfall/before/etc/ssh/sshd_config.d/00-landfall-root.conf ]; then
  cp -a /var/lib/landfall/before/etc/ssh/sshd_config.d/00-landfall-root.conf /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall
  sync /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall
mv -fT /etc/ssh/sshd_config.d/.00-landfall-root.conf.landfall /etc/ssh/sshd_config.d/00-landfall-root.conf
else
  rm -f /etc/ssh/sshd_config.d/00-landfall-root.conf
fi; exit 1; }
if systemctl -q is-active ssh.socket; then
  if systemctl -q is-active ssh.service; then systemctl stop ssh.service; fi
mkdir -p /run/sshd
elif systemctl -q is-active ssh.service; then systemctl reload ssh.service; fi
}

main() {
LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l NEEDRESTART_SUSPEND=1
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
KUBECONFIG=/etc/kubernetes/admin.conf
export LC_ALL DEBIAN_FRONTEND NEEDRESTART_MODE NEEDRESTART_SUSPEND PATH KUBECONFIG
umask 022
cd /
tmp=$(mktemp -d /run/landfall.XXXXXX 2>/dev/null || mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT
trap 'exit 143' HUP INT TERM
mkdir "$tmp/slots" "$tmp/probes"
given=/run/landfall/runs/RUN/login-end/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/login-end/stop; stop=${stop:-$tmp/stop}
say landfall 1 3
step 1 make 0
step 2 make 0
step 3 make 0
say end
}
main
