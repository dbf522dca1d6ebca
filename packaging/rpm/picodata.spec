# Wraps the files that packaging/wrap has laid out. They may be for another processor, so nothing strips or inspects them.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: picodata
Version: %{release_version}
Release: 1
Summary: Distributed in-memory SQL database whose data survives
License: MIT
Packager: The Picodata.NET authors
Group: Applications/Databases
AutoReqProv: no
Requires: ca-certificates
Requires: tzdata
Requires: libc.so.6(GLIBC_2.27)(64bit)
Requires: libgcc_s.so.1()(64bit)
Requires: libstdc++.so.6()(64bit)
Recommends: libicu
Requires: (libssl.so.3()(64bit) or libssl.so.1.1()(64bit))
Requires(posttrans): coreutils
Requires(posttrans): shadow-utils
Suggests: logrotate

%description
Picodata.NET speaks PostgreSQL's protocol and Picodata's dialect. A commit that
was acknowledged is never lost, and any copy of an instance's directory is a
backup.

The package holds the .NET runtime that the program needs. Removing it leaves
rows and backups where they are.

%install
cp -a %{laid_out}/. %{buildroot}

# On an upgrade the old package's files are still there in the new one's post script, and gone here.
%posttrans
/usr/lib/picodata/maintain installed

%preun
if [ "$1" -eq 0 ]; then
  /usr/lib/picodata/maintain removing
fi

%postun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi

%files
%dir /etc/picodata
%config(noreplace) /etc/picodata/picodata.yaml
%config(noreplace) /etc/picodata/environment
%config(noreplace) /etc/logrotate.d/picodata
/usr/bin/picodata
/usr/lib/picodata
/usr/lib/systemd/system/picodata.service
/usr/share/picodata
%doc /usr/share/doc/picodata
