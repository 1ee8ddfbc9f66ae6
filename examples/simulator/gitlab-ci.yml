# A job for .gitlab-ci.yml. It expects cluster.ini and the essaim-sim package in the repository.
# Other CI systems need the same commands; the exit code of the last one decides.
cluster-survives:
  image: debian:12
  script:
    - apt-get update && apt-get install -y ./essaim-sim_*.deb
    - essaim-sim check cluster.ini --junit check.xml --html check.html --write-plays plays
  artifacts:
    when: always
    paths: [check.html, plays]
    reports:
      junit: check.xml
