# previous.sh - `sandbox test --full previous_release`: the last release's manual against today's library.

suite_previous_release() { TESTS_PROGRAM=previous_program test_run previous_release; }

# previous_program NAME: takes the place of test_program.
previous_program() {
    local version commit timeout
    version=$(release_last)
    commit=$(release_commit "$version")
    release_need "$commit"
    read -ra timeout < <(test_timeout "$1")
    exec "${timeout[@]}" t/previous/run-manual "$version" "$commit" "$SANDBOX/previous-release"
}
