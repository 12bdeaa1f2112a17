import { sh } from '../../shell/sh.ts';

/** How many seconds a hook may run; the default of Helm. */
const LIMIT = 300;

/**
 * Defines `hooks EVENT`, which runs the hooks of a chart in the order of their weights. It replaces each Job or Pod, and waits for it.
 * Hooks that ask for it are deleted after all have succeeded. It needs the functions and the rows of `install.ts`.
 */
export const HOOK_FUNCTION = sh`
  hooks() {
    table 'index($5, event) && $2 != "Namespace" && $2 != "CustomResourceDefinition" { print $6 + 0 "|" ($2 ~ /^(Job|Pod)$/) "|" $0 }' event="$1" "$dir/wanted" |
      sort -s -t '|' -k 1,1n -k 2,2n >"$dir/hooks"
    while IFS='|' read -r _ runs _ kind namespace hook _ _ object; do
      printf '%s\n' "$object" >"$dir/hook"
      [ "$runs" = 0 ] || kube delete --ignore-not-found -f "$dir/hook"
      put <"$dir/hook"
      deadline=$(($(cut -d . -f 1 /proc/uptime) + ${LIMIT}))
      while [ "$runs" = 1 ]; do
        case $(kube get -f "$dir/hook" -o jsonpath='{.status.phase} {.status.conditions[?(@.status=="True")].type}') in
          *Complete* | Succeeded*) break ;;
          *Failed*) deadline=0 ;;
        esac
        [ "$(cut -d . -f 1 /proc/uptime)" -lt "$deadline" ] || { echo "the hook $kind/$hook in $namespace has not succeeded"; exit 1; }
        sleep 1
      done
    done <"$dir/hooks"
    awk -F '|' '$4 !~ /^PersistentVolume/ && /"helm.sh\/hook-delete-policy":"[^"]*hook-succeeded/' "$dir/hooks" | cut -d '|' -f 9- >"$dir/hook"
    [ ! -s "$dir/hook" ] || kube delete --ignore-not-found -f "$dir/hook"
  }`;
