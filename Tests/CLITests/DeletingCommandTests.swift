import Base
import CommandKit
import Testing

@testable import CLI

/// The effect of each command on a claim's data, a backup, a key that backups need, or a file that
/// Keelson did not write. `hosts/test_deletions.py` runs the commands of the first two lists.
@Suite struct `Commands that can delete` {
  /// These can destroy data, and need a terminal or `--yes` to do so.
  static let confirming = """
    addon disable, compose down, compose kill, compose restart, compose rm, compose stop,
    compose up, compose wait, down, hosts move-claim, hosts retire, reset, restore, store down,
    undo, volume rm
    """

  /// These delete something, but keep that data, at least for recovery.
  static let keeping = """
    delete, hosts remove, image rm, node rm, stack rm, swarm leave
    """

  /// These delete or replace only what an argument or a setting names: an output file, the
  /// backups beyond the retention, store keys, or the volumes of their own temporary pods.
  static let explicit = """
    backup, backups config, backups run, compose cp, compose export, compose run, compose watch,
    demo, image save, store del, store snapshot restore, store snapshot save, store txn,
    upgrade apply
    """

  static let others = """
    addon enable, addon list, agent, apiserver, app new, apply, backups export-key,
    backups list, blame, certs issue,
    certs list, certs renew, certs replace-ca, certs rotate-ca, completion, compose attach,
    compose build, compose config, compose create, compose events, compose exec, compose images,
    compose logs, compose ls, compose pause, compose port, compose ps, compose pull,
    compose push, compose scale, compose start, compose stats,
    compose top, compose unpause, compose version, compose volumes, config create, config inspect,
    config ls, config rm, controller-manager, dashboard, diff, dns, doctor, exec, fleet apply,
    fleet plan, fleet reboot, get, gone, history, hosts list, image build, image list, image load,
    image pull, image push, init, join, logs, machine create, machine ls, marathon-server,
    monitor, net check, network create, network inspect, network ls, network rm, node inspect,
    node ls, node ps, node resume, node shutdown, node update, pipeline approve, pipeline logs,
    pipeline run, pipeline serve, plan, proxy, reconcile, registry collect, registry serve,
    rollout abort, rollout controller, rollout promote, rollout retry, rollout status,
    rollout undo, scheduler, secret create, secret inspect, secret ls, secret rm, service create,
    service inspect, service logs, service ls, service ps, service rm, service rollback,
    service scale, service update, settings retry, settings set, settings show, settings unset,
    simulate, stack deploy, stack ls, stack ps, stack services, status, store alarm disarm,
    store alarm list, store auth disable, store auth enable, store auth status,
    store certificate-roles apply, store certificate-roles get, store check datascale,
    store check perf, store compact, store completion, store defrag, store diff,
    store downgrade cancel, store downgrade enable, store downgrade validate, store elect,
    store endpoint hashkv, store endpoint health, store endpoint status, store get, store import,
    store lease grant, store lease keep-alive, store lease list, store lease revoke,
    store lease timetolive, store lock, store make-mirror, store member add, store member list,
    store member promote, store member remove, store member replace, store member update,
    store move-leader, store put, store reconcilers,
    store role add, store role delete, store role get,
    store role grant-permission, store role list, store role revoke-permission, store serve,
    store snapshot status, store up, store user add, store user delete, store user get,
    store user grant-role, store user list, store user passwd, store user revoke-role,
    store verify, store version, store watch, swarm init, swarm join, swarm join-token,
    token create, token delete, token list, top nodes, top pods, top pool, up, upgrade plan,
    upgrade rollback, version, volume create, volume inspect, volume ls, why
    """

  private static func names(_ list: String) -> [String] {
    list.split { $0 == "," || $0 == "\n" }.map { String($0.drop { $0 == " " }) }
  }

  private let commands = Dictionary(
    uniqueKeysWithValues: Keelson.listedCommands.allCommands.compactMap { path, command in
      command.flags.map { (path.joined(separator: " "), $0.flags.map(\.name)) }
    })

  @Test func `every command is in exactly one list`() {
    let listed = [Self.confirming, Self.keeping, Self.explicit, Self.others].flatMap(Self.names)
    #expect(Set(commands.keys).symmetricDifference(listed).sorted() == [])
    #expect(Set(listed).count == listed.count)
  }

  @Test func `a command that can destroy data has the flag --yes`() {
    for name in Self.names(Self.confirming) {
      #expect(commands[name]?.contains("yes") == true, "\(name)")
    }
    for (name, flags) in commands where flags.contains("purge") {
      #expect(flags.contains("yes"), "\(name)")
    }
  }
}
