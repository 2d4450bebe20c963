"""Claims on a small private disk that fills up, and volumes whose file system fails."""

import contextlib
import fcntl
import hashlib
import os
import struct
from pathlib import Path

import lab
import test_claims
from test_claims import CLAIMS, MIB, claim, wish

EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
NUMBERS = hashlib.md5("".join(f"{n}\n" for n in range(1, 300_001)).encode()).hexdigest()


class SmallDisk(test_claims.Case):
    flags = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.disk = Path(cls.cluster.folder, "nodes/n1/volumes")
        cls.disk.mkdir(exist_ok=True)
        image = f"{lab.SCRATCH}/small-disk"
        lab.run("mke2fs", "-q", "-t", "ext4", "-b", "4096", "-m", "0", image, "200M")
        lab.run("mount", "-o", "loop", image, str(cls.disk))
        cls.addClassCleanup(lab.run, "umount", "--lazy", str(cls.disk))
        cls.addClassCleanup(cls.cluster.down)

    def use(self, name, size="16Mi"):
        self.create(claim(name, size))
        self.start(name, "echo start >>note; sync note")
        return self.folder(name)

    def shell(self, name, script):
        done = self.kubectl("exec", name, "--", "sh", "-c", f"cd /v; {script}", check=False)
        return done.stdout + done.stderr

    @contextlib.contextmanager
    def full(self):
        filler = self.disk / "filler"
        lab.run("fallocate", "-l", "1G", str(filler), check=False)
        lab.run("sh", "-c", f"cat /dev/zero >{filler}2", check=False)
        try:
            self.assertLess(os.statvfs(self.disk).f_bavail, 64)
            yield
        finally:
            lab.run("rm", "-f", str(filler), f"{filler}2")

    def test_a_deleted_volume_is_removed_when_its_space_is_needed(self):
        def use_and_delete(name, size):
            directory = self.use(name, size)
            is_reserved = (directory / "image").exists()
            self.stop(name)
            self.delete(name, CLAIMS)
            self.wait_removed(directory)
            return self.disk / ".deleted" / directory.name, is_reserved

        first, _ = use_and_delete("first", "64Mi")
        use_and_delete("never-fits", "8Gi")
        self.assertTrue(first.exists())
        second, is_reserved = use_and_delete("second", "64Mi")
        self.assertEqual((first.exists(), second.exists(), is_reserved), (False, True, True))
        self.addCleanup((self.disk / "filler").unlink)
        lab.run("fallocate", "-l", str(os.statvfs(self.disk).f_bavail * 4096 - 8 * MIB), str(self.disk / "filler"))
        lab.until(lambda: not second.exists(), "the removal on an almost full disk")

    def test_a_write_to_a_claim_survives_a_full_disk(self):
        image = self.use("fits") / "image"
        with self.full():
            self.assertEqual(self.shell("fits", "seq 300000 >a && sync a"), "")
        self.assertIn(NUMBERS, self.shell("fits", "dd if=a iflag=direct bs=4M | md5sum"))
        self.patch("fits", wish("1Gi"), CLAIMS)
        self.wait_event("fits", "cannot reserve")
        self.assertEqual(image.stat().st_size, 16 * MIB)

    @lab.slow(25)
    def test_a_claim_larger_than_the_disk_refuses_writes_only_while_it_is_full(self):
        self.use("large", "8Gi")
        with self.full():
            self.assertIn("No space left", self.shell("large", "dd if=/dev/zero of=a bs=1M count=2"))
        self.assertIn(NUMBERS, self.shell("large", "seq 300000 >a && sync a && md5sum a"))
        self.wait_event("large", "size is not enforced: cannot reserve")

    def test_a_sparse_volume_is_synchronous_until_its_space_is_reserved(self):
        folder = self.use("sparse")

        def is_synchronous():
            return os.statvfs(folder / "files").f_flag & os.ST_SYNCHRONOUS

        # The lock keeps the agent from reserving the space again before the disk is full.
        lock = os.open(folder, os.O_RDONLY)
        self.addCleanup(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        lab.run("fstrim", str(folder / "files"))
        with self.full():
            fcntl.flock(lock, fcntl.LOCK_UN)
            self.wait_event("sparse", "cannot reserve")
            self.assertTrue(is_synchronous())
        lab.until(lambda: (folder / "image").stat().st_blocks * 512 >= 16 * MIB, "the reservation")
        lab.until(lambda: not is_synchronous(), "the remount")

    def test_a_failed_file_system_is_reported_checked_and_mounted_again(self):
        folder = self.use("failed")
        with open(folder / "files/data/note") as file:
            # The request must reach this volume and no other file system.
            self.assertTrue(os.path.ismount(folder / "files"))
            self.assertEqual(os.fstat(file.fileno()).st_dev, (folder / "files").stat().st_dev)
            fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        self.wait_event("failed", "file system has failed")
        lab.until(lambda: self.shell("failed", "cat note") == "start\n" * 2,
                  lambda: self.describe("failed"))
