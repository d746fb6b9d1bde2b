using System.Diagnostics;

namespace HotStuff.Host.Tests.Running;

/// <summary>Pastes each next step that a command prints into a shell. Commands find their files in the current folder.</summary>
[Trait("Run", "long")]
public sealed class PrintedStepTests
{
    // says TEXT COMMAND and fails TEXT COMMAND leave the output in $said. step PATTERN prints the part of it that matches.
    internal const string Prelude = """
        set -eux
        trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
        export HOTSTUFF__OPS__ENABLED=off HOTSTUFF__HTTP__ENABLED=off
        says() { said=$("${@:2}"); grep -q -- "$1" <<< "$said"; }
        fails() { if said=$("${@:2}" 2>&1); then return 1; fi; grep -q -- "$1" <<< "$said"; }
        step() { grep -o -- "$1" <<< "$said" || echo false; }
        started() { until (: < /dev/tcp/127.0.0.1/$((PORT + 400))) 2> /dev/null; do kill -0 $!; sleep 0.2; done; }
        """;

    [PlatformFact(Needs.Linux)]
    public Task An_owner_follows_the_steps_from_the_founding_and_sees_its_name_in_refusals_receipts_and_exports() => RunAsync("""
        hotstuff member create alpha --host 127.0.0.1 --authority --base-port $PORT
        says next hotstuff member assemble alpha.member.json --chain shared --machine kv --out "alpha's chain.json"
        eval "$(step 'hotstuff member check.*')"
        mkdir -p archive/r0
        says next hotstuff provision --genesis alpha*chain.json --key replica-0.key --authority authority.key --signers \
          --archive /srv/archive --out 'my site'
        sed -i "s|/srv/archive|$PWD/archive|" 'my site'/*/node/replica.conf
        eval "$(step '(cd .*') &"
        started
        cd 'my site/operator'

        says paused hotstuff pbm hotstuff pause
        hotstuff pbm 127.0.0.1:$((PORT + 400)) $(step 'hotstuff resume')
        hotstuff kv put a text
        fails number hotstuff kv incr a --receipt receipt.json
        says 'signed by  r0 (alpha)' hotstuff verify receipt.json
        session=$(step '\b[0-9a-f]\{32\}\b')
        says "alpha  *client .* $session " hotstuff pbm inspect refusals -w alpha/client

        hotstuff member create beta --host 127.0.0.1 --base-port $((PORT + 1))
        says joins hotstuff epoch draft --add-member beta.member.json --as-observers --out 'with beta.json'
        eval "$(step 'hotstuff member check.*')"
        kill $!; wait $!
        says "\"session\":\"$session\",\"member\":\"alpha\"" hotstuff audit ../../archive/r0 --export -
        """);

    [PlatformFact(Needs.Linux)]
    public Task The_steps_after_a_draft_and_after_a_restore_work_with_a_genesis_file_in_another_folder() => RunAsync("""
        hotstuff keygen --replicas 1 --signatures bls --machine kv --base-port $PORT --out 'my chain'
        cd 'my chain'
        hotstuff node --key replica-0.key --data lost &
        started
        hotstuff kv put a 1
        hotstuff kv put b 2
        hotstuff backup ../monday.backup
        says 'for more rows' hotstuff inspect ../monday.backup rows entries -n 1
        says '^b  *2' hotstuff inspect ../monday.backup rows entries -n 1 $(step '-c .*')
        says operator hotstuff epoch draft --distributed --out 'new keys.json'
        eval "$(step 'hotstuff keygen.*')"
        kill $!; wait $!
        rm 'new keys.json' replica-0.key.next
        fails "state machine is 'kv'" hotstuff restore ../monday.backup --data data --lost-chain --machine events

        cd ..
        says drafts hotstuff restore monday.backup --genesis 'my chain/genesis.json' --data data --lost-chain
        grep -x kv data/machine
        hotstuff epoch salvage --genesis 'my chain/genesis.json' --backup monday.backup --restored $(< data/restore.id)
        hotstuff epoch approve epoch-1.json --key 'my chain/replica-0.key' --restored $(< data/restore.id) --yes
        hotstuff restore --salvage - --genesis 'my chain/genesis.json' --data data < epoch-1.json
        hotstuff node --genesis 'my chain/genesis.json' --key 'my chain/replica-0.key' --data data &
        started
        says 2 hotstuff kv get b --genesis 'my chain/genesis.json'
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_key_that_neither_epoch_lists_approves_nothing() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        hotstuff node --key replica-0.key --data data &
        started
        hotstuff epoch draft --rotate 0 --out unused.json
        hotstuff epoch draft --sessions 9000 --out next.json
        fails 'is not a key of r0' hotstuff epoch approve next.json --key replica-0.key.next --yes
        """);

    [PlatformFact(Needs.Linux)]
    public Task What_a_remembered_restore_has_lost_is_not_confirmed() => RunAsync("""
        hotstuff keygen --replicas 1 --machine kv --base-port $PORT
        hotstuff node --key replica-0.key --data lost --archive archive &
        started
        hotstuff kv put invoice open
        hotstuff backup kept.backup
        hotstuff kv put invoice paid --receipt lost.json
        hotstuff backup lost.backup
        kill $!; wait $!
        hotstuff restore kept.backup --data data --lost-chain
        hotstuff epoch salvage --backup kept.backup --restored $(< data/restore.id)
        hotstuff epoch approve epoch-1.json --key replica-0.key --restored $(< data/restore.id) --yes
        hotstuff restore --salvage epoch-1.json --data data
        hotstuff node --key replica-0.key --data data &
        started
        says open hotstuff kv get invoice --receipt kept.json

        hotstuff verify kept.json
        hotstuff backup kept.backup --verify
        for check in 'verify lost.json' 'backup lost.backup --verify' 'audit archive'; do
          fails 'is not confirmed' hotstuff $check
          test "$(step '^proven\|is valid\|are committed')" = false
          env "$(step 'HOTSTUFF_[A-Z_]*=off')" hotstuff $check
        done
        hotstuff epoch status --genesis-out recent.json
        fails 'original genesis file' hotstuff restore kept.backup --genesis recent.json --dry-run
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_local_cluster_beside_a_genesis_file_must_be_chosen() => RunAsync("""
        mkdir 'my trial' && cd 'my trial'
        trap 'hotstuff down' EXIT
        fails 'no cluster' hotstuff status
        eval "$(step 'hotstuff up.*') --replicas 1 --base-port $PORT"
        hotstuff kv put a 1
        echo 'not read' > genesis.json
        fails 'both the current folder' hotstuff status
        fails 'both the current folder' hotstuff pbm --replica 0 hotstuff status
        fails 'both the current folder' hotstuff kv put a 2
        says '^1$' hotstuff kv get a $(step '--dir ./local')
        hotstuff backup monday.backup --dir local
        fails "state machine is 'kv'" hotstuff inspect monday.backup --genesis local/genesis.json --machine events --export rows
        """);

    [PlatformFact(Needs.Linux)]
    public Task Plain_pbm_calls_only_the_chain_that_its_folder_means() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        says r0 hotstuff pbm hotstuff status
        hotstuff keygen --replicas 1 --base-port $PORT --out local
        cd local
        fails 'another cluster may be using its ports' hotstuff pbm hotstuff kill
        cd ..
        fails 'both the current folder' hotstuff pbm hotstuff kill
        says r0 hotstuff pbm --dir . hotstuff status
        """);

    [PlatformFact(Needs.Linux)]
    public Task An_open_chain_leaves_this_machine_only_on_request() => RunAsync("""
        says 'open to every user of this machine' hotstuff keygen --replicas 1 --base-port $PORT
        fails 'add --open' hotstuff addresses --move 0=a.example --out moved.json
        fails 'add --open' hotstuff addresses --move 7=a.example --out moved.json
        hotstuff addresses --move 0=127.0.0.2 --out near.json
        hotstuff addresses --move 0=a.example --out moved.json --open
        hotstuff addresses --genesis moved.json --move 0=b.example --out again.json
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        fails 'add --open' hotstuff epoch draft --move 0=a.example
        fails 'add --open' hotstuff epoch draft --add 1 --as-observers --hosts a.example
        fails 'add --open' hotstuff pbm epoch draft --add 1 --hosts a.example
        hotstuff backup a.backup
        kill $!; wait $!
        hotstuff restore a.backup --data restored --lost-chain
        fails 'add --open' hotstuff epoch salvage --backup a.backup --restored $(< restored/restore.id) --move 0=a.example
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        hotstuff epoch draft --move 0=a.example --open
        """);

    [PlatformFact(Needs.Linux)]
    public Task The_words_of_kv_are_stored_or_the_command_fails() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        for word in /h '/?' /h:x -hello; do
          hotstuff kv put "$word" "$word"
          test "$(hotstuff kv get "$word")" = "$word"
        done
        fails 'nothing was done' hotstuff kv put k -h
        fails 'nothing was done' hotstuff verify receipt.json --help
        hotstuff kv put k -- -h
        says '^-h$' hotstuff kv get k
        says Usage hotstuff kv put -h
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_command_takes_its_chain_from_one_place() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        fails 'cannot be combined with --genesis' hotstuff status --dir missing --genesis genesis.json
        fails 'cannot be combined with --genesis' hotstuff kv get a --dir . --genesis genesis.json
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_draft_does_not_swap_one_member_for_another_in_the_list_of_authorities() => RunAsync("""
        key() { hotstuff client-key "$1" | sed -n 's/^public key: //p'; }
        a=$(key a.key) b=$(key b.key) c=$(key c.key)
        hotstuff keygen --replicas 1 --authorities "$a,$b" --base-port $PORT
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        fails 'use --replace-authority' hotstuff epoch draft --authorities "$a,$c"
        hotstuff epoch draft --authorities "$a,$b,$c" --out more.json
        hotstuff epoch draft --authorities "$a" --out fewer.json
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_local_cluster_can_have_larger_commands_than_its_blocks_would_hold() => RunAsync("""
        trap 'hotstuff down' EXIT
        hotstuff up --replicas 1 --base-port $PORT --command-bytes 1MiB
        head -c 1000000 /dev/zero | hotstuff kv put large --value-file -
        fails 'epoch draft --command-bytes' hotstuff up --command-bytes 2MiB
        eval "$(step 'hotstuff epoch draft [^,]*')"
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_machine_that_remembers_a_later_epoch_keeps_it_and_founds_nothing_after_a_lost_disk() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        hotstuff node --key replica-0.key --data lost &
        started
        hotstuff epoch draft --sessions 9000
        hotstuff epoch approve epoch-1.json --key replica-0.key --yes
        hotstuff epoch submit epoch-1.json
        hotstuff status
        kill $!; wait $!
        hotstuff node --key replica-0.key --data empty &
        started
        hotstuff status || true
        fails 'the chain has run before' hotstuff pbm hotstuff found
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_replica_key_that_is_derived_again_cannot_found_the_chain() => RunAsync("""
        hotstuff member create alpha --host 127.0.0.1 --authority
        hotstuff member assemble alpha.member.json --chain rejected --machine kv
        hotstuff member check genesis.json
        rm genesis.json
        hotstuff member assemble alpha.member.json --chain shop --machine kv
        hotstuff member check genesis.json
        rm replica-0.key.first-start replica-0.key
        hotstuff member check genesis.json
        test ! -e replica-0.key.first-start
        mkdir copy
        cp member.key genesis.json copy
        cd copy
        hotstuff member check genesis.json
        test "$(ls replica-0.key*)" = replica-0.key
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_replica_without_its_first_start_waits_for_the_command_that_founds_the_chain() => RunAsync("""
        hotstuff keygen --replicas 1 --base-port $PORT
        rm replica-0.key.first-start
        hotstuff node --genesis genesis.json --key replica-0.key --data data &
        started
        fails 'A replica has no data' hotstuff status
        eval "$(step 'hotstuff pbm hotstuff found')"
        hotstuff kv put colour green
        """);

    [PlatformFact(Needs.Linux)]
    public Task A_local_cluster_does_not_start_without_its_data() => RunAsync("""
        trap 'hotstuff down' EXIT
        hotstuff up --replicas 1 --base-port $PORT
        hotstuff down
        rm -r local/data
        fails 'their data is missing' hotstuff up
        """);

    // The stand-ins keep the remote machine in a folder. InstallScriptTests runs the script that they only parse.
    [PlatformFact(Needs.Linux)]
    public Task The_steps_after_provision_deliver_the_files_that_they_then_use() => RunAsync("""
        sh() { command sh -n "$1"; test -f "${1%/*}/node/genesis.json"; echo "$1" >> used; }
        sudo() { "$@"; }
        ssh() { test "$1" = root@a.example; shift; "${@/#\//remote/}"; }
        scp() { cp "${@/#root@a.example:/remote}"; }
        kubectl() { test "$# $1 $2 $3" = '4 apply --server-side -k'; ls "$4/kustomization.yaml" >> used; }
        follow() { says ^next hotstuff provision "$@"; eval "$(sed '1,/^next/d; /^then/,$d' <<< "$said")"; }

        follow --hosts a.example --out "bob's site"
        follow --hosts a --kubernetes --out 'my pods'
        hotstuff keygen --replicas 1 --hosts a.example --open
        follow --genesis genesis.json --key replica-0.key --out 'my site'
        printf '%s\n' remote/var/lib/hotstuff/install 'my pods/kustomization.yaml' 'my site/a.example/install' | diff - used
        """);

    internal static Task RunAsync(string script) => RunAsync((_, _) => { }, script);

    internal static async Task RunAsync(Action<string, int> prepare, string script)
    {
        using var directory = new TemporaryDirectory();
        var port = FreePorts.BasePort(2);
        prepare(directory.Path, port);
        var start = new ProcessStartInfo("bash", ["-c", $"{Prelude}\n{script}"])
        {
            WorkingDirectory = directory.Path,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{HotStuffProcess.Folder}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["PORT"] = $"{port}";
        using var shell = TestProcess.Start(start);
        var (output, error) = (shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());
        await shell.WaitForExitAsync().Soon();
        new ProcessResult(shell.ExitCode, await output.Soon(), await error.Soon()).Succeeded();
    }
}
