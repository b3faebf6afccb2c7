"""Forks beside the threads that send requests."""

import ctypes
import multiprocessing
import os
import sys
import threading

import pytest

from dapple._silence import send_unless_frozen


def delay_exit_of_thread(microseconds):
    """Make this thread sleep where OpenSSL takes its lock: in a destructor of the C library, after Python's code."""
    libc, key = ctypes.CDLL(None), ctypes.c_uint()
    assert libc.pthread_key_create(ctypes.byref(key), libc.usleep) == 0
    assert libc.pthread_setspecific(key, ctypes.c_void_p(microseconds)) == 0


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lists the threads of a process in /proc")
def test_fork_waits_until_the_thread_of_a_finished_request_has_exited():
    def send():
        delay_exit_of_thread(300_000)
        return threading.get_native_id()

    sender = send_unless_frozen(send, lambda url, timeout: True, "http://a.example", ["http://b.example"])
    assert sender != threading.get_native_id()

    child = multiprocessing.get_context("fork").Process(target=int)
    child.start()
    threads = os.listdir("/proc/self/task")
    child.join()

    assert str(sender) not in threads
