"""Connects the rig's node to `far` through an overlay. `ip` and `wg` configure the remote end."""

import rig
from rig import FAR_NODE_ADDRESS, NODE_ADDRESS, SECOND_NODE_ADDRESS, Host, need, run

WIREGUARD_PORT = 51871
KEY_ANNOTATION = "keelson.dev/wireguard-public-key"


class OverlayProxy(rig.Proxy):
    """A proxy with `--overlay`. The pod on `far` accepts only packets from the tunnel."""

    def __init__(self, overlay: str, far: Host, mode: str, *flags: str) -> None:
        self.overlay, self.far, self.peer_key = overlay, far, ""
        if overlay == "wireguard":
            private = run(need("wg", "wireguard-tools"), "genkey").stdout
            public = run("wg", "pubkey", input=private).stdout.strip()
            rig.NODES[1]["metadata"]["annotations"] = {KEY_ANNOTATION: public}
            far.ip("link add overlay type wireguard")
            far.within(run, "wg", "set", "overlay", "listen-port", str(WIREGUARD_PORT),
                       "private-key", "/proc/self/fd/0", input=private)
        else:
            far.ip(f"link add overlay type ipip local {FAR_NODE_ADDRESS} remote {NODE_ADDRESS}")
        far.ip("link set overlay up", "address add 169.254.1.1 dev overlay scope link",
               f"route replace default via {SECOND_NODE_ADDRESS} dev eth0 src {FAR_NODE_ADDRESS}",
               f"rule add from {far.address} table 9", "route add default dev overlay table 9")
        far.within(run, "nft", "-f", "-", input=f"""table ip overlay {{
            chain input {{
                type filter hook input priority raw
                iifname eth0 ip daddr {far.address} drop
            }}
        }}""")
        super().__init__(mode, f"--overlay={overlay}", *flags)

    def start(self, *flags: str, meanwhile: object = None) -> None:
        super().start(*flags, meanwhile=meanwhile)
        if self.overlay != "wireguard":
            return
        # The node has a new key after `--cleanup`.
        key = run("wg", "show", "keelson-wg", "public-key").stdout.strip()
        if key != self.peer_key:
            removal = ["peer", self.peer_key, "remove"] if self.peer_key else []
            self.far.within(run, "wg", "set", "overlay", *removal, "peer", key, "endpoint",
                            f"{NODE_ADDRESS}:{WIREGUARD_PORT}",
                            "allowed-ips", f"10.244.0.0/24,{NODE_ADDRESS}")
            self.peer_key = key
