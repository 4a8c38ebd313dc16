# Quorate's image: the commands `quorate`, `quorate-node`, `quorate-web`, `caddy` and `rclone`,
# without build tools.
#
# BASE_IMAGE   A Debian-like image with Python 3.11 or newer. The default follows Python's patch
#              releases. apt brings its packages up to date, and installs the time zones, and rclone
#              and ssh-keyscan for off-site backups.
# BUILD_IMAGE  The image in which the packages are installed. Only they reach the final image. It is
#              BASE_IMAGE plus what you need to reach a package index (your CA, a pip.conf). Both
#              images must have the same Python at the same path.
# CADDY_IMAGE  An image with /usr/bin/caddy, version 2.6 or newer. Only that file is taken. With a
#              BASE_IMAGE of your own it defaults to that, so that the build pulls nothing else.
#
# This file works with BuildKit and with the legacy builder, where each step is slow.
ARG DEFAULT_BASE_IMAGE=python:3.11-slim-bookworm
ARG DEFAULT_CADDY_IMAGE=caddy:2.11
ARG BASE_IMAGE
ARG BUILD_IMAGE
ARG CADDY_IMAGE


# Only a domain needs Caddy. Without it, the service `caddy` says what is missing.
FROM ${CADDY_IMAGE:-${BASE_IMAGE:-${DEFAULT_CADDY_IMAGE}}} AS caddy
RUN [ -e /usr/bin/caddy ] || printf '#!/bin/sh\necho "%s" >&2\nexit 6\n' \
        'the image has no Caddy; set CADDY_IMAGE in .env, and run: docker compose build' >/usr/bin/caddy


FROM ${BUILD_IMAGE:-${BASE_IMAGE:-${DEFAULT_BASE_IMAGE}}} AS build
ARG BASE_IMAGE
COPY requirements.lock requirements-build.lock deploy/fetch-tweetnacl /build/
# The locks are complete. Without --no-deps, pip 23.0 picks the newest PyJWT for `PyJWT[crypto]`.
# PySyncObj has no wheel. It is pure Python, and is built with the locked setuptools.
# Only a BASE_IMAGE of your own may go without TweetNaCl.js, since its machine may reach no mirror.
RUN cd /build && export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 \
 && python3 -m venv pip && python3 -m venv --without-pip /opt/quorate \
 && pip/bin/pip install -q --require-hashes --no-deps --only-binary :all: -r requirements-build.lock \
 && pip/bin/pip wheel -q --require-hashes --no-deps --only-binary :all: --no-binary pysyncobj \
        --no-build-isolation --wheel-dir wheels -r requirements.lock \
 && pip/bin/pip --python /opt/quorate install -q --no-deps --no-index wheels/*.whl \
 && { sh fetch-tweetnacl /opt/quorate || [ -n "$BASE_IMAGE" ]; }
COPY --from=caddy /usr/bin/caddy /build/
COPY . /build/source/
# `install` drops Caddy's file capability, with which a container without capabilities cannot run it.
RUN cd /build/source && ../pip/bin/hatchling build -t wheel -d /build/dist \
 && ../pip/bin/pip --python /opt/quorate install -q --no-deps --no-index /build/dist/*.whl \
 && install /build/caddy deploy/compose/* /opt/quorate/bin \
 && install -D -m 0644 -t /opt/quorate/etc deploy/caddy/Caddyfile deploy/caddy/snippets


# The base without pip, documentation, and setuid or setgid bits. It has the volumes' mount points,
# because a new volume inherits their owner.
FROM ${BASE_IMAGE:-${DEFAULT_BASE_IMAGE}} AS base
ARG BASE_IMAGE
# `make refresh` sets this date. A new one keeps Docker from reusing the next step's cached result.
ARG REFRESHED=2027-01-05
# Only a BASE_IMAGE of your own may stay as it is, since its machine may reach no mirror. If it lacks
# rclone, `init` then refuses an off-site target.
RUN export DEBIAN_FRONTEND=noninteractive \
 && apt-get -qq update --error-on=any \
 && apt-get -qq upgrade \
 && apt-get -qq install --no-install-recommends tzdata rclone openssh-client ca-certificates \
 || { echo 'apt cannot install security fixes, time zones and rclone' >&2 && [ -n "$BASE_IMAGE" ]; }
RUN stdlib=$(python3 -c 'import sysconfig; print(sysconfig.get_path("stdlib"))') \
 && rm -rf "$stdlib"/ensurepip "$stdlib"/idlelib "$stdlib"/lib2to3 "$stdlib"/tkinter \
        "$stdlib"/turtledemo "$stdlib"/test "$stdlib"/config-* "$stdlib"/site-packages/* \
        /usr/share/python-wheels /usr/local/bin/pip* /usr/local/bin/idle* /usr/local/include \
        /usr/bin/caddy /var/lib/caddy /usr/share/perl /usr/lib/*-linux-gnu/perl \
        /usr/share/doc /usr/share/man /usr/share/info /usr/share/locale \
        /var/lib/apt/lists/* /var/cache/apt /var/cache/debconf /var/log/* /root/.cache /tmp/* \
 && python3 -m compileall -q "$stdlib" >/dev/null \
 && find / -xdev -perm /6000 -type f -exec chmod a-s {} + \
 && echo 'quorate:x:10001:10001:Quorate:/home/quorate:/usr/sbin/nologin' >>/etc/passwd \
 && echo 'quorate:x:10001:' >>/etc/group \
 && install -d -o 10001 -g 10001 -m 0700 /home/quorate /home/quorate/public /var/lib/quorate \
        /vault /officers /web /nodes /registrar /organisation /backups /certificates \
        /nodes/n1 /nodes/n2 /nodes/n3 /nodes/n4 /nodes/n5 /nodes/n6 /nodes/n7 /nodes/n8 /nodes/n9


# The settings come first, because these steps are fast while the image is empty.
FROM scratch
ENV PATH=/opt/quorate/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    LANG=C.UTF-8 \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1
USER 10001:10001
ENTRYPOINT ["quorate-node"]
CMD ["--config", "/var/lib/quorate/node/node.toml"]
# On a busy machine a check can take seconds to start, so a short timeout would mark a working node
# as unhealthy. The check has its own timeout of 5 s for a node that does not answer.
HEALTHCHECK --interval=10s --timeout=60s --start-period=5m --retries=3 \
    CMD ["node-ready", "/var/lib/quorate/node/node.toml"]
COPY --from=base / /
COPY --from=build /opt/quorate /opt/quorate
