// A member's network. Queues, firewall and NAT are on a router, as in a company, so the machine's TCP learns of them only from packets.
//
//     namespace NAME           namespace NAME-router           the script's namespace
//     eth0 10.77.N.2  <---->  lan 10.77.N.1, wan 10.77.0.N  <---->  NAME, a port of the bridge "internet"
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';

const [replicaPort, clientPort] = [5053, 6053];
const run = script => execFileSync('sh', ['-ec', script], { stdio: 'pipe' });
const runIn = (namespace, script) => execFileSync('ip', ['netns', 'exec', namespace, 'sh', '-ec', script], { stdio: 'pipe' });

export const createInternet = () => run('ip link add name internet up type bridge');

export class Site {
  #name;
  #number;
  #wire;

  constructor(name, number) {
    this.#name = name;
    this.#number = number;
    this.address = `10.77.${number}.2`;
  }

  create(sites) {
    const name = this.#name;
    appendFileSync('hosts', `${this.address} ${name}.test\n`);
    run(`ip netns add ${name}
      ip netns add ${name}-router
      ip link add name ${name} up master internet type veth peer name wan netns ${name}-router`);
    this.#onRouter(`ip link add name lan up type veth peer name eth0 netns ${name}
      ip link set wan up
      ip address add 10.77.0.${this.#number}/24 dev wan
      ip address add 10.77.${this.#number}.1/24 dev lan
      ip address add 192.168.0.1/24 dev lan
      ${sites.filter(site => site !== this).map(site => `ip route add ${site.address} via 10.77.0.${site.#number}`).join('\n')}
      nft 'table ip router {
        counter replica {}
        counter client {}
        chain always {
          type filter hook forward priority 0
          ct state invalid drop
          iif lan tcp dport ${clientPort} counter name client
          iif lan tcp dport != ${clientPort} counter name replica
        }
        chain forward { type filter hook forward priority 1; }
        chain output { type filter hook output priority 0; }
      }'
      echo 1 > /proc/sys/net/ipv4/ip_forward
      echo 0 > /proc/sys/net/netfilter/nf_conntrack_tcp_loose`);
    runIn(name, 'ip link set lo up; ip link set eth0 up');
    this.#moveMachineTo(`10.77.${this.#number}`);
  }

  // Limits both directions, each with a queue of 100 ms.
  limit(upMbit, downMbit = upMbit) {
    for (const [device, mbit] of [['wan', upMbit], ['lan', downMbit]])
      this.#onRouter(`tc qdisc replace dev ${device} root tbf rate ${mbit}mbit burst ${Math.max(32, mbit)}k latency 100ms`);
  }

  // Delays and loses what the site sends. Not every kernel has netem, so the link takes a detour through wirefilter.
  degrade(delayMs, lossPercent) {
    const name = this.#name;
    run(`ip link add name ${name}-wire up type bridge
      ip tuntap add ${name}-near mode tap
      ip tuntap add ${name}-far mode tap
      ip link set ${name}-near up master ${name}-wire
      ip link set ${name}-far up master internet
      ip link set ${name} master ${name}-wire`);
    const pipeline = `vde_plug tap://${name}-near = wirefilter -d LR${delayMs} -l LR${lossPercent} = vde_plug tap://${name}-far`;
    this.#wire = spawn('dpipe', pipeline.split(' '), { stdio: 'ignore' });
  }

  cut() { this.#addRule('forward drop'); }

  reconnect() { this.#onRouter('nft flush chain router forward'); }

  // The firewall then drops all packets of the existing connections, and tells nobody. New connections work.
  forgetConnections() { this.#onRouter('conntrack --flush'); }

  blockConnectionsFrom(site) { this.#addRule(`forward ip saddr ${site.address} ct state new drop`); }

  // The machine keeps its MTU of 1500, as it does when the router is the end of a tunnel.
  setMtu(bytes) { this.#onRouter(`ip link set wan mtu ${bytes}`); }

  blockIcmp() { this.#addRule('output ip protocol icmp drop'); }

  // Lets the machine's TCP find the MTU without ICMP.
  probeMtu() { runIn(this.#name, 'echo 1 > /proc/sys/net/ipv4/tcp_mtu_probing'); }

  // The router takes the public address, and forwards the two public ports, but not from inside. With hidesCallers, all callers seem to
  // have the router's address, as behind a load balancer.
  startNat({ hidesCallers }) {
    this.#moveMachineTo('192.168.0');
    this.#onRouter(`ip address add ${this.address} dev wan
      conntrack --flush
      nft 'table ip nat {
        chain inbound { type nat hook prerouting priority -100; iif wan tcp dport { ${replicaPort}, ${clientPort} } dnat to 192.168.0.2; }
        chain outbound { type nat hook postrouting priority 100; ${hidesCallers ? '' : 'oif wan'} masquerade random; }
        chain input { type filter hook input priority 0; drop; }
      }'`);
  }

  stopNat() {
    this.#onRouter(`nft delete table nat; ip address del ${this.address}/32 dev wan; conntrack --flush`);
    this.#moveMachineTo(`10.77.${this.#number}`);
  }

  // The bytes that the replica and the host's client have sent to other sites, with TCP's retransmissions.
  sentBytes() {
    const counters = JSON.parse(this.#onRouter('nft --json list counters')).nftables.flatMap(item => item.counter ?? []);
    return Object.fromEntries(counters.map(counter => [counter.name, counter.bytes]));
  }

  // Undoes everything except NAT, which needs a restart of the member.
  async reset() {
    const name = this.#name;
    this.#onRouter(`nft 'flush chain router forward; flush chain router output'
      ip link set wan mtu 1500
      for device in wan lan; do tc qdisc del dev $device root || true; done`);
    runIn(name, 'ip route flush cache; echo 0 > /proc/sys/net/ipv4/tcp_mtu_probing');
    if (this.#wire) {
      // dpipe puts its programs into a process group.
      process.kill(-this.#wire.pid, 'SIGKILL');
      await once(this.#wire, 'exit');
      this.#wire = undefined;
      run(`ip link set ${name} master internet; for device in near far wire; do ip link del ${name}-$device; done`);
    }
  }

  #onRouter(script) { return runIn(`${this.#name}-router`, script); }

  #addRule(rule) { this.#onRouter(`nft add rule router ${rule}`); }

  // Cubic is the default of Linux, but not of every machine that runs this test.
  #moveMachineTo(subnet) {
    runIn(this.#name, `ip address flush dev eth0
      ip address add ${subnet}.2/24 dev eth0
      ip route add default via ${subnet}.1 congctl ${process.env.CONGESTION ?? 'cubic'}`);
  }
}
