# Sourced by package.sh: makes the RPM packages from the files and the scripts of the Debian packages.

# rpm passes the number of installed versions, where dpkg passes a word.
scriptlet() { # SECTION SCRIPT CONDITION ARGUMENTS OTHER_ARGUMENTS
  printf '\n%%%s\nif [ "$1" %s ]; then set -- %s; else set -- %s; fi\n' "$1" "$3" "$4" "$5"
  maintainer_script "$2" | sed '1d; s/%/%%/g; s/deb-systemd-invoke/systemctl/'
}

scriptlets() {
  scriptlet pre preinst '-eq 1' install upgrade
  scriptlet post postinst '-eq 1' "configure ''" 'configure earlier'
  scriptlet preun prerm '-eq 0' remove upgrade
  # rpm removes the settings with the package, as a purge does.
  scriptlet postun postrm '-eq 0' purge upgrade
}

spec() { # PACKAGE FIELD...
  # The programs load OpenSSL and libnftables at run time, so rpmbuild could not find these needs by itself.
  printf '%s\n' "Name: $1" "Version: ${version//-/\~}" "Release: 1" "Summary: ${summaries[$1]}" \
    "License: Unspecified" "AutoReqProv: no" "Requires: libc.so.6($libc)(64bit), libssl.so.3()(64bit)" \
    "Recommends: ca-certificates" "${@:2}" %description "$(describe "$1")" %files '%defattr(-,root,root,-)'
  (
    cd "$work/$1"
    find . -type d -path '*/orchestrator*' -printf '%%dir /%P\n'
    find . -type f \( -path './etc/*' -printf '%%config(noreplace) /%P\n' -o -printf '/%P\n' \)
  ) | LC_ALL=C sort
}

make_rpm() { # PACKAGE
  local processor=x86_64 file
  [ "$architecture" = amd64 ] || processor=aarch64
  file=$packages/$1-$version-1.$processor.rpm
  # Without __os_install_post, the programs stay byte for byte those of the archive.
  quietly rpmbuild -bb --target "$processor-linux" --buildroot "$work/$1" --dbpath "$work/rpm/database" \
    -D "_topdir $work/rpm" -D "_tmppath $work" -D "_rpmfilename $1.rpm" -D "_binary_payload $rpm_compression" \
    -D '__os_install_post %{nil}' -D '_build_id_links none' -D '_buildhost localhost' \
    -D 'use_source_date_epoch_as_buildtime 1' -D 'clamp_mtime_to_source_date_epoch 1' "$work/$1.spec"
  [ -z "${RPM_SIGNER:-}" ] || quietly rpmsign --addsign --dbpath "$work/rpm/database" -D "_gpg_name $RPM_SIGNER" \
    -D "__gpg $(command -v gpg)" -D '_gpg_digest_algo sha256' "$work/rpm/RPMS/$1.rpm"
  mv "$work/rpm/RPMS/$1.rpm" "$file"
  made+=("$file")
  echo "$file"
}

quietly() { "$@" >"$work/log" 2>&1 </dev/null || { cat "$work/log" >&2; exit 1; }; }

make_rpms() {
  mv "$work"/orchestrator-cli/usr/share/zsh/{vendor-completions,site-functions}
  spec orchestrator-cli >"$work/orchestrator-cli.spec"
  make_rpm orchestrator-cli
  {
    spec orchestrator "Requires: orchestrator-cli = ${version//-/\~}-1, libnftables.so.1()(64bit)" \
      "Requires(pre): coreutils, grep, sed, /usr/bin/getconf" \
      "Recommends: btrfs-progs, git-core, openssh-clients, systemd" "Suggests: restic >= 0.14"
    scriptlets
  } >"$work/orchestrator.spec"
  make_rpm orchestrator
}
