/// The shell scripts of a pipeline's Jobs. Their inputs are the uppercase variables.
enum PipelineScripts {
  /// Configures git to use the Secret's credentials, and to time out if the server stops
  /// responding.
  private static let gitSetup = #"""
    export GIT_TERMINAL_PROMPT=0 GIT_HTTP_LOW_SPEED_LIMIT=1 GIT_HTTP_LOW_SPEED_TIME=60
    export GIT_SSH_COMMAND="ssh -i /git/ssh-privatekey -o UserKnownHostsFile=/git/known_hosts \
      -o StrictHostKeyChecking=yes -o BatchMode=yes -o ServerAliveInterval=20"
    if [ -f /git/ca.crt ]; then export GIT_SSL_CAINFO=/git/ca.crt; fi
    if [ -f /git/password ]; then
      git config --global credential.helper \
        '!echo "username=$(cat /git/username)"; echo "password=$(cat /git/password)"; :'
    fi
    """#

  /// Checks out a revision, and writes its commit as the result. Abbreviated commits and dumb HTTP
  /// servers need the full history.
  static let fetch = #"""
    \#(gitSetup)
    git init --quiet --template= --initial-branch=keelson/none \#(BuildStepJob.sourceDirectory)
    cd \#(BuildStepJob.sourceDirectory)
    if git fetch --quiet --depth 1 -- "$URL" "$REVISION" 2>/dev/null ||
      git fetch --quiet -- "$URL" "$REVISION" 2>/dev/null
    then
      REVISION=FETCH_HEAD
    else
      git fetch --quiet --tags -- "$URL" '+refs/heads/*:refs/heads/*'
    fi
    commit=$(git rev-parse --quiet --verify "$REVISION^{commit}") ||
      { echo "the repository has no $REVISION"; exit 1; }
    git checkout --quiet --detach "$commit"
    git log -1 --format='\#(GitCommit.logFormat)' | cut -c 1-300 >$RESULT
    git --no-pager log -1 --format='commit %h by %an: %s'
    """#

  /// Like `fetch`, but makes the source writable, because a test may run as any user.
  static let fetchForTest = fetch + "\nchmod -R a+rwX ."

  /// Polls the branch, and exits with the head commit as the result when it is not the known one. A
  /// webhook request only triggers an earlier poll, so the sender needs no credentials.
  static let pollGit = #"""
    \#(gitSetup)
    mkdir -p /tmp/www/cgi-bin
    cat >/tmp/www/cgi-bin/push <<'END'
    #!/bin/sh
    head -c "${CONTENT_LENGTH:-0}" >/dev/null
    touch /tmp/pushed
    printf 'Content-Type: text/plain\r\n\r\nlooking\n'
    END
    chmod +x /tmp/www/cgi-bin/push
    httpd -p 8080 -h /tmp/www

    while true; do
      rm -f /tmp/pushed
      commit=
      if timeout 60 git ls-remote -- "$URL" "$REVISION" >/tmp/heads 2>$RESULT; then
        commit=$(awk '$2 == ENVIRON["REVISION"] { print $1 }' /tmp/heads)
        [ "$commit" ] || echo "the repository has no $REVISION" >$RESULT
      fi
      if [ -z "$commit" ]; then
        TRIES=$((TRIES - 1))
        [ $TRIES -gt 0 ] || exit 1
      elif [ "$commit" != "$KNOWN" ]; then
        printf %s "$commit" >$RESULT
        exit
      fi
      for _ in $(seq "$POLL_SECONDS"); do
        sleep 1
        if [ -e /tmp/pushed ]; then break; fi
      done
    done
    """#

  private static let curl =
    "curl --silent --show-error --fail --max-time 30 --retry 6 --retry-all-errors"

  /// Tags an image by storing its manifest again under each tag.
  static let deliver = #"""
    type=application/vnd.docker.distribution.manifest.v2+json
    manifests=https://\#(BuildToolsImage.gateway)/v2/$REPOSITORY/manifests
    call() { \#(curl) --cacert /registry/ca.crt --user "pod:$(cat /registry/token)" "$@"; }
    call --header "Accept: $type" --output /tmp/manifest "$manifests/${IMAGE#*@}"
    for tag in $TAGS; do
      call --header "Content-Type: $type" -X PUT --data-binary @/tmp/manifest "$manifests/$tag"
      echo "${IMAGE%@*}:$tag"
    done
    """#

  /// Calls the webhook. The URL is not quoted, because a URL from a file often ends in a newline.
  static let notify = #"""
    set -f
    \#(curl) --proto =http,https --globoff --output /dev/null \
      --header 'Content-Type: application/json' --data-raw "$NOTICE" --url $url
    """#
}
