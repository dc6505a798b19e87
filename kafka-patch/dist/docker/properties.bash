# shellcheck shell=bash
# Reads Java properties files for the scripts in this directory.

# property FILE KEY: prints the last value of the key.
property() {
  local line value='' pattern="^${2//./\\.}([[:space:]]*[=:]|[[:space:]])[[:space:]]*(.*)$"
  # shellcheck disable=SC2162 # Backslashes continue lines and escape characters in a properties file too.
  while read line; do
    if [[ $line =~ $pattern ]]; then value=${BASH_REMATCH[2]}; fi
  done <<< "$(tr -d '\r' < "$1" | grep -v '^[[:space:]]*[#!]')" # Process substitution could leave an orphan.
  echo "$value"
}
