# shellcheck shell=bash
# For launch.sh: turns what Kafka's images know of certificates and users into settings.
#
# Each variable that is understood here is unset. One that is left and sounds like a protection stops dlogd.

# secret_read VARIABLE FILE: the first line of FILE
secret_read() {
    local line=
    [[ -r $2 ]] || fail "cannot read $2, for $1: mount it, readable for user $EUID"
    IFS= read -r line <"$2" || true
    line=${line#$'\xef\xbb\xbf'}
    export "$1=${line%$'\r'}"
}

# Apache and Confluent: the variables name files in /etc/kafka/secrets.
secrets_export() {
    local store name
    for store in KAFKA_SSL_{KEYSTORE,TRUSTSTORE,KEY}; do
        name=${store}_FILENAME
        [[ -z ${!name-} ]] || export "${store}_LOCATION=/etc/kafka/secrets/${!name}"
        name=${store}_CREDENTIALS
        [[ -z ${!name-} ]] || secret_read "${store}_PASSWORD" "/etc/kafka/secrets/${!name}"
        unset "${store}_FILENAME" "${store}_CREDENTIALS"
    done
}

# Bitnami: NAME_FILE names a file with the value of NAME.
files_export() {
    local name file
    for name in KAFKA_{CERTIFICATE_PASSWORD,CLIENT_USERS,CLIENT_PASSWORDS,{INTER_BROKER,CONTROLLER}_{USER,PASSWORD},{KRAFT_,}CLUSTER_ID}; do
        file=${name}_FILE
        [[ -z ${!file-} ]] || secret_read "$name" "${!file}"
        unset "$file"
    done
}

# Bitnami: certificates have fixed names, and clients have to show one unless told otherwise.
certificates_export() {
    local folder type=${KAFKA_TLS_TYPE:-jks}
    type=${type,,}
    for folder in /opt/bitnami/kafka/config/certs "${KAFKA_MOUNTED_CONF_DIR:-/bitnami/kafka/config}/certs"; do
        [[ -e $folder/kafka.keystore.$type ]] || continue
        if [[ $type == pem ]]; then
            export KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN=$folder/kafka.keystore.pem KAFKA_SSL_KEYSTORE_KEY=$folder/kafka.keystore.key
        else
            export KAFKA_SSL_KEYSTORE_LOCATION=$folder/kafka.keystore.$type
        fi
        export KAFKA_SSL_TRUSTSTORE_LOCATION=${KAFKA_TLS_TRUSTSTORE_FILE:-$folder/kafka.truststore.$type}
        : "${KAFKA_TLS_CLIENT_AUTH:=${KAFKA_SSL_CLIENT_AUTH:-required}}"
    done
    [[ -z ${KAFKA_TLS_CLIENT_AUTH-} ]] || export KAFKA_SSL_CLIENT_AUTH=$KAFKA_TLS_CLIENT_AUTH
    [[ -z ${KAFKA_CERTIFICATE_PASSWORD-} ]] || export KAFKA_SSL_{KEY,KEYSTORE,TRUSTSTORE}_PASSWORD="$KAFKA_CERTIFICATE_PASSWORD"
    unset KAFKA_TLS_{TYPE,TRUSTSTORE_FILE,CLIENT_AUTH} KAFKA_CERTIFICATE_PASSWORD
}

security_export() {
    secrets_export
    files_export
    certificates_export
}
